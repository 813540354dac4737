namespace Rum.Pager.Paging;

/// <summary>
/// How long a block that a scan has passed stays before it may leave ahead of the others. As in ARC, the time rises
/// when such blocks are soon needed again, and falls when other evicted pages are. Times are those of
/// <see cref="EvictionPolicy"/>.
/// </summary>
internal sealed class ScanStay(CacheRoom room)
{
    // A fault counts if its page left within so many ticks.
    private const int RegrettedTicks = EvictionRegret.TicksPerCache / 4;

    // The change for each such fault.
    private const int Longer = PageBlock.Pages,
        Shorter = PageBlock.Pages / 4;

    // It loses this part in each tick, so that a later phase of the program starts afresh.
    private const int DecayPart = 64;

    // So many signs within one cache of time show that scans look back, and that holds for so many caches.
    private const int LookBacksMin = 4,
        LookBackCaches = 8;

    private uint _lastPeriod;
    private (int Count, long Since) _lookBacks;

    // Until then scans are taken to look back, so their blocks are better kept.
    private long _looksBackUntil;

    internal long Time { get; private set; }

    /// <summary>
    /// Whether a block that was passed so long ago may leave first. One that came while there was room stays. A scan
    /// that looks back fetches runs, which costs less than the single faults of a tight cache.
    /// </summary>
    internal bool LetsLeave(long age, long now, bool isTight) =>
        (now >= _looksBackUntil || isTight) && age < room.Size / 8 + Time;

    /// <summary>A page has faulted outside any scan, so many ticks after it left.</summary>
    internal void Faulted(int away, bool leftEarly)
    {
        if (away < RegrettedTicks)
            Time = Math.Clamp(Time + (leftEarly ? Longer : -Shorter), 0, Math.Max(room.Size / 2, 0));
    }

    /// <summary>
    /// A scan fetches a block so long after its last use. It looks back if that is much sooner than before, while other
    /// blocks still have long periods.
    /// </summary>
    internal void Scanned(uint period, uint before, long now)
    {
        bool looksBack = period < 2 * room.Size && period < Math.Min(before, _lastPeriod) / 2;
        _lastPeriod = period;
        if (!looksBack)
            return;
        _lookBacks = now - _lookBacks.Since > room.Size ? (1, now) : (_lookBacks.Count + 1, _lookBacks.Since);
        if (_lookBacks.Count >= Math.Max(LookBacksMin, room.Size / (16 * PageBlock.Pages)))
            _looksBackUntil = now + LookBackCaches * room.Size;
    }

    internal void Tick() => Time -= (Time + DecayPart - 1) / DecayPart;
}
