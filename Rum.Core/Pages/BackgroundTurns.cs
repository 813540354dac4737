namespace Rum.Core;

/// <summary>
/// When a silo copies pages between replicas, and how many at a time, so that whoever waits for a page hardly waits for
/// copies, and copies always get on. While no client is near they go in pieces, one after the other, with a look for
/// clients between them. While one is near, small pieces go at fixed intervals: no more often, whatever the silo has to
/// copy, and no
/// less often, whatever clients ask for. Time is an argument, nanoseconds of a monotonic clock. One thread.
/// </summary>
internal sealed class BackgroundTurns
{
    /// <summary>Pages of a piece while no client is near: what the first request of one may wait for.</summary>
    public const int PagesAlone = 16;

    /// <summary>Pages of a piece beside clients.</summary>
    public const int PagesBeside = 4;

    /// <summary>From piece to piece beside clients, nanoseconds.</summary>
    public const long IntervalNs = 100_000;

    /// <summary>
    /// So long after its last request a client is near, nanoseconds: more than whatever may hold one up that wants
    /// pages all the time.
    /// </summary>
    public const long NearNs = 10_000_000;

    private long _clientNs = long.MinValue / 2;

    /// <summary>When the next piece may go; in the past: now.</summary>
    public long DueNs { get; private set; } = long.MinValue / 2;

    /// <summary>A client asked for something.</summary>
    public void ClientAsked(long nowNs) => _clientNs = nowNs;

    /// <summary>
    /// How many pages may be copied now, before the next look for clients; 0: none before <see cref="DueNs"/>.
    /// </summary>
    public int Take(long nowNs)
    {
        bool near = nowNs - _clientNs < NearNs;
        if (near && nowNs < DueNs)
            return 0;
        DueNs = near ? nowNs + IntervalNs : nowNs;
        return near ? PagesBeside : PagesAlone;
    }

    /// <summary>What was taken turned out to be nothing to copy.</summary>
    public void GiveBack() => DueNs = long.MinValue / 2;
}
