namespace Rum.Pager.Paging;

/// <summary>
/// Finds huge pages for long scans. Such a scan keeps to a quarter of the cache: each window takes the huge page of an
/// earlier one, so that none is made or split, and the rest of the cache stays what it is.
/// </summary>
internal sealed class HugeWindows(CacheMemory cache, Evictor evictor, PagerCounts counts, int cachePages)
{
    // A loop that fits into the cache is all there after its second round.
    private const int ScanPart = 2,
        KeptPart = 4;

    // Caches of evictions for which scans go without, when one has changed its pages or the machine had no huge one.
    private const int PauseCaches = 8;

    private readonly (Region? Region, long First)[] _last = new (Region?, long)[
        cache.Huge.Size == 0 ? 0 : cachePages / KeptPart / cache.Huge.Size
    ];
    private int _oldest;
    private long _pausedUntil;

    /// <summary>Pages of each.</summary>
    internal int Size => cache.Huge.Size;

    private int RoomWanted => Size + evictor.FreeTarget;

    /// <summary>Whether a stream that has fetched so many pages gets them.</summary>
    internal bool Suit(Region region, long fetched) =>
        Size > 0
        && fetched >= cachePages / ScanPart
        && counts.Evictions >= _pausedUntil
        && region is { Copies: false, Poisoned: false };

    /// <summary>A huge slot, backed, for the window that begins at a page; -1: not now.</summary>
    internal int Take(Region region, long first)
    {
        int slot = cache.Huge.Take();
        if (slot < 0)
            return -1;
        (Region? before, long beforeFirst) = _last[_oldest];
        bool reuses = cache.Room < RoomWanted && before is not null && evictor.MayGoWhole(before, beforeFirst, Size);
        if (!(reuses ? TryReuse(before!, beforeFirst, slot) : TryMake(slot)))
            return -1;
        _last[_oldest] = (region, first);
        _oldest = (_oldest + 1) % _last.Length;
        return slot;
    }

    /// <summary>A region is gone.</summary>
    internal void Forget(Region region)
    {
        foreach (ref (Region? Region, long First) window in _last.AsSpan())
            if (window.Region == region)
                window = default;
    }

    // What is changed leaves a few pages at a time, as its silo takes them, and that splits a huge page.
    private bool TryReuse(Region region, long first, int slot) =>
        evictor.TryEvictClean(region, first, Size, slot) || Pause();

    private bool TryMake(int slot)
    {
        while (cache.Room + evictor.UnderWay < RoomWanted && evictor.EvictSome(SlotPool.Run) > 0) { }
        if (cache.Room >= RoomWanted)
            return cache.TryBackHuge(slot) || Pause();
        cache.Huge.GiveHoles(slot, Size);
        return false;
    }

    private bool Pause()
    {
        _pausedUntil = counts.Evictions + ((long)PauseCaches * cachePages);
        return false;
    }
}
