namespace Rum.Pager.Paging;

/// <summary>
/// Finds huge pages for long scans. Each window takes the huge page of an earlier one, so that none is made or split,
/// and the rest of the cache stays what it is. Scans that this doesn't suit go without for a while.
/// </summary>
internal sealed class HugeWindows(
    CacheMemory cache,
    ResidentTable residents,
    Evictor evictor,
    PagerCounts counts,
    int cachePages
)
{
    // A loop that fits into the cache is all there after its second round.
    private const int ScanPart = 2;

    // Three for each of four scans. Few, since a virtual machine may take 6 ms to make one.
    private const int KeptMax = 12,
        KeptPart = 4;

    // In caches of evictions. A pause doubles unless so many huge pages were used again since the last.
    private const int PauseMin = 8,
        PauseMax = 1024,
        ReusesPay = 512;

    private readonly Window[] _kept = new Window[
        cache.Huge.Size == 0 ? 0 : Math.Min(cachePages / KeptPart / cache.Huge.Size, KeptMax)
    ];
    private Window _reused;
    private int _oldest;
    private int _pause;
    private long _reuses;
    private long _pausedUntil;

    /// <summary>Pages of each.</summary>
    internal int Size => cache.Huge.Size;

    private int RoomWanted => Size + evictor.FreeTarget;

    /// <summary>Whether a stream that has fetched so many pages gets them. A cache with room is filled first.</summary>
    internal bool Suit(Region region, long fetched) =>
        Size > 0
        && fetched >= cachePages / ScanPart
        && cache.Room < RoomWanted
        && counts.Evictions >= _pausedUntil
        && region is { Copies: false, Poisoned: false };

    /// <summary>A huge slot, backed, for a window of a scan in a direction; -1: not now.</summary>
    internal int Take(Region region, long first, int direction)
    {
        int slot = cache.Huge.Take();
        if (slot < 0)
            return -1;
        if (!(CanGo(_kept[_oldest]) ? TryReuse(_kept[_oldest], slot) : TryMake(slot)))
            return -1;
        _kept[_oldest] = new Window(region, first, direction);
        _oldest = (_oldest + 1) % _kept.Length;
        return slot;
    }

    /// <summary>Notes a miss: a program that looks back needs what the cache would have kept of its scan.</summary>
    internal void Missed(Region region, long page)
    {
        long behind = (_reused.First - page) * _reused.Direction;
        if (region == _reused.Region && behind > -Size && behind < cachePages && residents.LeftLately(region[page]))
            Pause();
    }

    /// <summary>A region is gone.</summary>
    internal void Forget(Region region)
    {
        if (_reused.Region == region)
            _reused = default;
        foreach (ref Window window in _kept.AsSpan())
            if (window.Region == region)
                window = default;
    }

    private bool CanGo(Window window)
    {
        for (long page = window.First; page < window.First + Size; page++)
            if (window.Region is not { } region || page >= region.Pages || !region.IsEvictable(page))
                return false;
        return true;
    }

    // What is changed leaves a few pages at a time, as its silo takes them, and that splits a huge page.
    private bool TryReuse(Window window, int slot)
    {
        if (!evictor.TryEvictClean(window.Region!, window.First, Size, slot))
        {
            Pause();
            return false;
        }

        _reused = window;
        _reuses++;
        return true;
    }

    private bool TryMake(int slot)
    {
        while (cache.Room + evictor.UnderWay < RoomWanted && evictor.EvictSome(SlotPool.Run) > 0) { }
        if (cache.Room < RoomWanted)
        {
            cache.Huge.GiveHoles(slot, Size);
            return false;
        }

        bool isMade = cache.TryBackHuge(slot);
        if (!isMade)
            Pause();
        return isMade;
    }

    private void Pause()
    {
        _pause = Math.Clamp(_reuses >= ReusesPay ? 0 : 2 * _pause, PauseMin, PauseMax);
        _pausedUntil = counts.Evictions + ((long)_pause * cachePages);
        (_reused, _reuses) = (default, 0);
    }

    private readonly record struct Window(Region? Region, long First, int Direction);
}
