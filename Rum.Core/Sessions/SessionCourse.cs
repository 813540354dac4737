namespace Rum.Core.Sessions;

/// <summary>
/// What a client's control thread has to do, and when: renew the lease at a third of its length, and fetch a view when
/// a newer one was heard of or the one in use explains nothing any more. Time is an argument, monotonic nanoseconds.
/// One thread follows it; any may say what it has heard.
/// </summary>
internal sealed class SessionCourse
{
    /// <summary>
    /// Programs with a shorter lease are not redirected to their grain's silo. If that dies they need time to find
    /// another, and get no new lease as they do when the leader dies.
    /// </summary>
    internal const int RedirectLeaseMsMin = 5000;

    // Who was asked may not have heard of the newer view either.
    private const long AgainNs = 1_000_000;

    // Heartbeats also bring news of views, and a lease should last from the moment at which a program is suspended.
    private const long BeatNsMax = 10_000_000_000;

    private ulong _heardOf;
    private volatile bool _stale;
    private long _beatNs,
        _nextBeatNs = long.MaxValue;

    /// <summary>The decree of the view in use.</summary>
    public ulong Has { get; set; }

    /// <summary>
    /// How long a question may take: short enough that the next heartbeat isn't late while a council is away.
    /// </summary>
    public TimeSpan CallTimeout { get; private set; } = TimeSpan.FromSeconds(1);

    private bool Behind => Volatile.Read(ref _heardOf) > Has;

    /// <summary>The lease has just been granted.</summary>
    public void Begin(int leaseMs, long nowNs)
    {
        _beatNs = Math.Min(leaseMs * 1_000_000L / 3, BeatNsMax);
        _nextBeatNs = nowNs + _beatNs;
        CallTimeout = TimeSpan.FromMilliseconds(Math.Clamp(leaseMs / 6, 20, 1_000));
    }

    /// <summary>
    /// Somebody said that there is a view of this decree. True: nobody had said so before. Any thread.
    /// </summary>
    public bool HearOf(ulong viewDecree)
    {
        ulong known = Volatile.Read(ref _heardOf);
        while (viewDecree > known)
        {
            ulong found = Interlocked.CompareExchange(ref _heardOf, viewDecree, known);
            if (found == known)
                return true;
            known = found;
        }
        return false;
    }

    /// <summary>
    /// The view in use is out of date, or whoever was asked for a newer one didn't answer. True: nobody had said so
    /// before. Any thread.
    /// </summary>
    public bool Doubt()
    {
        if (_stale)
            return false;
        _stale = true;
        return true;
    }

    /// <summary>How long there is nothing to do, unless something is heard meanwhile.</summary>
    public long WaitNs(long nowNs) => _stale ? 0 : Math.Clamp(_nextBeatNs - nowNs, 0, Behind ? AgainNs : long.MaxValue);

    /// <summary>Whether a heartbeat is due; the next one is due within a third of the lease.</summary>
    public bool TryBeat(long nowNs)
    {
        if (nowNs < _nextBeatNs)
            return false;
        _nextBeatNs = nowNs + _beatNs;
        return true;
    }

    /// <summary>
    /// Whether a view is to be fetched. Who gets no answer says so by <see cref="Doubt"/>: whoever noticed it first
    /// doesn't say it again.
    /// </summary>
    public bool TryFetch()
    {
        if (!_stale && !Behind)
            return false;
        _stale = false;
        return true;
    }
}
