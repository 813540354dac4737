namespace Rum.Pager.Paging;

/// <summary>
/// The pages by which an engine exceeds its share of the cache, because I/O has kept them from leaving. Faults would
/// otherwise wait until the program ends that I/O, which it may do only after the fault.
/// </summary>
internal sealed class Overdraft(CacheMemory cache, SegmentBacking backing, int cachePages)
{
    // Nothing reports the end of the I/O, or of a pin.
    private const long RefusedPauseNs = 100_000_000;

    private const long WritePauseNs = 1_000_000;

    private long _nextNs;

    internal int Pages => cache.Overdraft;

    /// <summary>When the next of them should leave.</summary>
    internal long NextNs => Pages > 0 ? _nextNs : long.MaxValue;

    internal void Borrow(int pages, long nowNs)
    {
        cache.Overdraw(pages);
        backing.Provide(cachePages + Pages + 1);
        _nextNs = nowNs + RefusedPauseNs;
    }

    /// <summary>After an eviction: gives back what is free beyond a target. Returns whether there was any.</summary>
    internal bool TryRepay(int target, bool isStuck, long nowNs)
    {
        int pages = Math.Min(Pages, cache.Room - 1 - target);
        if (pages > 0)
            cache.Overdraw(-pages);
        else
            _nextNs = Math.Max(_nextNs, nowNs + (isStuck ? RefusedPauseNs : WritePauseNs));
        return pages > 0;
    }
}
