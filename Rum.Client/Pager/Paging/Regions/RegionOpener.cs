using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>Makes regions address spaces of an engine, and ends them.</summary>
internal sealed class RegionOpener(
    IPageMapper mapper,
    RegionTable regions,
    CacheMemory cache,
    ResidentPins pins,
    PageRemover remover,
    PagerCore core
)
{
    private const long UsersWaitNs = 1_000_000_000;

    /// <summary>
    /// The block of the heap that an address is in, or one of no bytes. It is a hint, which may be out of date.
    /// </summary>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt { get; set; }

    internal void Open(Region region)
    {
        PageEntry stored = default(PageEntry).At(PagePlace.Remote).WithSlot(PageEntry.Home);
        AddressSpace space = region.Space = core.Add(region, region.Fresh ? default : stored);
        space.Memory = new RegionMemory(region, mapper, cache, remover, this);
        (space.Origin, space.Segment) = (region.Address >> Layout.PageShift, region.Segment);
        regions.Add(region);
    }

    /// <summary>Closes a region now, without writing back. The last of its engines unmaps it.</summary>
    internal void Close(Region region)
    {
        region.Busy++;
        region.Closed = true;
        regions.Close(region);
        // Only a program that took pages away itself can make a user wait for the pager. The mapping goes regardless.
        region.Shared.EndUsers(UsersWaitNs);
        pins.Forget(region);
        if (region.IsDivided)
            DropOwnPages(region);
        if (region.Shared.Detach())
            mapper.CloseRegion(region.Address, region.Reserved);
        cache.GiveUnbacked((int)region.Table.Local);
        cache.Left(region.Table.Local);
        core.Remove(region.Space);
        regions.Unbusy(region);
    }

    // Their capacity is used again at once, while the mapping stays until the last engine closes it.
    private void DropOwnPages(Region region)
    {
        long end = region.Pages;
        for (long page = 0; (page = region.Table.NextLocal(page, end)) < end; page = LaneSet.StripeEnd(page))
            mapper.Drop(region.AddressOf(page), Math.Min(LaneSet.StripeEnd(page), end) - page);
    }
}
