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
    SegmentBacking backing,
    ResidentPins pins,
    RegionOpener opener,
    CommandRunner commands,
    PagerCore core,
    RegionEvictor evictor,
    IPageMapper mapper
)
{
    // Faults wait meanwhile.
    private const int EvictionsPerCallMax = 1024;

    private int _pagesMin;

    /// <summary>Any thread; the values are then those of slightly different moments.</summary>
    internal CacheShares.Usage Usage =>
        new(
            Share,
            Math.Max(Math.Min(Unused, Share - _pagesMin), 0),
            core.Arrivals.All + (CacheShares.RefaultDemand - 1) * core.Arrivals.Soon,
            core.Counts.Evictions,
            cache.Free <= 0 && (core.Faults.Waiting > 0 || commands.Any)
        );

    /// <inheritdoc cref="CacheMemory.Unbacked"/>
    internal int Unbacked => cache.Unbacked;

    /// <summary>The size of its cache, in pages.</summary>
    internal int Share => (int)cache.Size;

    private int Unused => (int)cache.Free - evictor.Target;

    private RegionTable Regions => regions;

    /// <summary>Starts serving this engine's lanes of a region that another engine has mapped.</summary>
    internal RumError Attach(Region mapped)
    {
        if (pins.Revoked != RumError.None)
            return pins.Revoked;
        if (!mapped.Shared.TryAttach())
            return RumError.BadPointer;
        opener.Open(new Region(mapped, lanes));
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
        wanted = Math.Min(wanted, Share - _pagesMin);
        // An idle engine would otherwise never take the acknowledgments that free its frames.
        core.Receive(mapper.NowNs);
        evictor.Expect(0);
        evictor.Free(Math.Min(wanted, Unused + EvictionsPerCallMax), mapper.NowNs);
        int pages = Math.Max(Math.Min(wanted, Unused), 0);
        cache.Resize(-pages);
        return pages;
    }

    /// <summary>Takes capacity that another engine gave up, and returns the new share.</summary>
    internal int Take(int pages)
    {
        cache.Resize(pages);
        return Share;
    }

    /// <summary>Drops what was fetched ahead. Returns whether no page is on its way in or out any more.</summary>
    internal bool TryQuiesce()
    {
        foreach (Region region in regions.Open)
            core.StopScans(region.Space);
        core.Reader.DropHeld();
        return core is { Waiting: 0, Reader.Count: 0, Writer.IsIdle: true }
            && cache is { Free: > 0, Overdraft: 0 }
            && channel.Outstanding == 0
            && !commands.Any;
    }

    /// <summary>
    /// After <see cref="TryQuiesce"/>: moves lanes, with their resident pages, to an engine that does not run yet. The
    /// pages stay mapped and keep their pins. False: the session is over.
    /// </summary>
    internal bool TryHandOver(EngineShare other, uint moved, int pagesMin)
    {
        if (pins.Revoked != RumError.None)
            return false;
        foreach (Region region in regions.Open)
        {
            Invariant.Check(other.Attach(region) == RumError.None);
            Region theirs = other.Regions.StartingAt(region.Address)!;
            for (long leaf = region.Table.NextLeaf(0); leaf >= 0; leaf = region.Table.NextLeaf(leaf + 1))
                if (theirs.Owns(leaf << PageTable.LeafShift))
                    HandOver(region, leaf, other, theirs);
        }

        lanes.Remove(moved);
        ScaleTo(pagesMin);
        other.ScaleTo(pagesMin);
        // An engine that starts without free pages would evict at once.
        int free = Math.Min(cache.Room / 2, pagesMin);
        cache.Resize(-free);
        other.Take(free);
        return true;
    }

    // Slots belong to one engine, so the local pages leave the leaf while it changes hands.
    private void HandOver(Region region, long leaf, EngineShare other, Region theirs)
    {
        Span<(long Page, PageEntry Entry, ulong Hash)> local = stackalloc (long, PageEntry, ulong)[PageTable.LeafPages];
        int count = 0;
        long end = (leaf + 1) << PageTable.LeafShift;
        for (long page = leaf << PageTable.LeafShift; (page = region.Table.NextLocal(page, end)) < end; page++)
        {
            local[count++] = (page, region[page], backing.HashOf(region[page]));
            region.Table[page] = default;
        }

        region.Table.HandOver(leaf, theirs.Table);
        cache.Adopt(-count);
        foreach ((long page, PageEntry entry, ulong hash) in local[..count])
            other.Adopt(theirs, page, entry, hash);
    }

    private void Adopt(Region region, long page, PageEntry entry, ulong hash)
    {
        region.Table[page] = entry.WithSlot(PageEntry.NoSlot);
        if (entry.Slot != PageEntry.NoSlot)
            backing[backing.SlotOf(region, page)].Hash = hash;
        cache.Adopt(1);
    }

    // The reserves are sized for a whole cache, and must fit into the least share with room to spare.
    private void ScaleTo(int pagesMin)
    {
        _pagesMin = pagesMin;
        cache.LimitReserve(pagesMin / 4);
    }
}
