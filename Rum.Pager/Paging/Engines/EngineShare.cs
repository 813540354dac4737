using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// One engine's lanes and its share of the cache, and how they pass to other engines. Runs on the engine's thread.
/// </summary>
internal sealed class EngineShare(
    IPageChannel channel,
    LaneSet lanes,
    RegionTable regions,
    CacheMemory cache,
    ResidentTable residents,
    ResidentPins pins,
    FetchTable fetches,
    WriteBackTable writes,
    Fetcher fetcher,
    Evictor evictor,
    CommandRunner commands,
    PagerCounts counts
)
{
    // Faults wait meanwhile.
    private const int EvictionsPerCallMax = 1024;

    private int _pagesMin;

    /// <summary>Any thread; the values are then those of slightly different moments.</summary>
    internal CacheShares.Usage Usage =>
        new(
            cache.Share,
            Math.Max(Math.Min(Unused, cache.Share - _pagesMin), 0),
            residents.Demand,
            counts.Evictions,
            cache.Room <= cache.Kept + 1 && IsWaitedFor
        );

    private int Unused => cache.Room - cache.Kept - evictor.FreeTarget;

    private bool IsWaitedFor => fetcher.Queued > 0 || commands.Any;

    private RegionTable Regions => regions;

    /// <summary>Starts serving this engine's lanes of a region that another engine has mapped.</summary>
    internal RumError Attach(Region mapped)
    {
        if (pins.Revoked != RumError.None)
            return pins.Revoked;
        if (!mapped.Shared.TryAttach())
            return RumError.BadPointer;
        regions.Add(new Region(mapped, regions.FreeIndex(), lanes));
        return RumError.None;
    }

    /// <summary>Closes the regions that another engine found fenced, and returns their number.</summary>
    internal int CloseFenced()
    {
        int before = regions.Open.Length;
        foreach (Region region in regions.Open)
            if (region.Shared.IsFenced)
                commands.Abandon(region, RumError.Fenced);
        return before - regions.Open.Length;
    }

    /// <summary>Gives up capacity, by evicting if necessary. Returns how many pages are free now.</summary>
    internal int Give(int wanted)
    {
        wanted = Math.Min(wanted, cache.Share - _pagesMin);
        for (int evicted = 0; evicted < EvictionsPerCallMax && Unused + evictor.UnderWay < wanted; )
        {
            int gone = evictor.EvictSome(Math.Min(wanted - Unused - evictor.UnderWay, SlotPool.Run));
            // An idle engine would otherwise keep what it has fetched ahead for good.
            if (gone == 0 && !fetcher.DropOneAhead())
                break;
            evicted += gone;
        }

        int pages = Math.Min(wanted, Unused);
        if (pages <= 0 || !cache.TryTakeUnbacked(pages))
            return 0;
        cache.Share -= pages;
        return pages;
    }

    /// <summary>Takes capacity that another engine gave up, and returns the new share.</summary>
    internal int Take(int pages)
    {
        cache.GiveUnbacked(pages);
        return cache.Share += pages;
    }

    /// <summary>Drops what was fetched ahead. Returns whether no page is on its way in or out any more.</summary>
    internal bool TryQuiesce()
    {
        while (fetcher.DropOneAhead()) { }
        return fetches.Unused == fetches.All.Length && writes.IsIdle && channel.Outstanding == 0 && !commands.Any;
    }

    /// <summary>
    /// After <see cref="TryQuiesce"/>: moves lanes, with their resident pages, to an engine that does not run yet. The
    /// pages stay mapped and keep their pins. False: the session is over.
    /// </summary>
    internal bool TryHandOver(EngineShare other, uint moved, int pagesMin)
    {
        if (pins.Revoked != RumError.None)
            return false;
        lanes.Remove(moved);
        foreach (Region region in regions.Open)
            Invariant.Check(other.Attach(region) == RumError.None);
        for (int entry = 1; entry <= residents.EntriesUsed; entry++)
        {
            (long page, ulong hash) = (residents[entry].Page, residents[entry].Hash);
            if (residents.RegionOf(entry) is not { } region || region.Owns(page))
                continue;
            other.Adopt(other.Regions.StartingAt(region.Address)!, page, hash);
            residents.Remove(entry);
            cache.Share--;
        }

        ScaleTo(pagesMin);
        other.ScaleTo(pagesMin);
        return true;
    }

    private void Adopt(Region region, long page, ulong hash)
    {
        region.Set(page, region[page].MoveEntry(residents.Insert(region, page, hash, heat: 0)));
        cache.Share++;
    }

    // The reserves are sized for a whole cache, and must fit into the least share with room to spare.
    private void ScaleTo(int pagesMin)
    {
        _pagesMin = pagesMin;
        evictor.FreeTarget = Math.Min(evictor.FreeTarget, pagesMin / 4);
        cache.Kept = Math.Min(cache.Kept, pagesMin / 4);
    }
}
