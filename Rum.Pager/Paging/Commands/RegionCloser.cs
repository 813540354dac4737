using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>Takes regions out of every part that knows their pages.</summary>
internal sealed class RegionCloser(
    IPageMapper mapper,
    RegionTable regions,
    CacheMemory cache,
    ResidentTable residents,
    ResidentPins pins,
    Fetcher fetcher,
    Prefetcher prefetcher,
    WriteBackAnswers writeBacks
)
{
    private const long UsersWaitNs = 1_000_000_000;

    /// <summary>
    /// Closes a region now; the last of its engines unmaps it. Requests that are outstanding go on by themselves: they
    /// keep their slots until they end, and what they bring is dropped.
    /// </summary>
    internal void Close(Region region)
    {
        region.Busy++;
        region.Closed = true;
        regions.Close(region);
        // Only a program that took pages away itself can make a user wait for the pager; then the mapping goes under
        // it.
        if (region.Shared.TryEndUsers(UsersWaitNs))
            pins.Forget(region);
        if (region.IsDivided)
            DropOwnPages(region);
        if (region.Shared.Detach())
            mapper.CloseRegion(region.Address, region.Reserved);
        long end = region.Reserved >> Layout.PageShift;
        for (long page = region.NextLive(0, end); page < end; page = region.NextLive(page + 1, end))
        {
            PageWord word = region[page];
            if (word.Pins > 0)
                pins.Remove();
            if (word.State == PageState.Present)
            {
                residents.Remove(word.Index);
                cache.GiveUnbacked(1);
            }
            else if (word.State == PageState.Loading)
            {
                fetcher.Retire(region, word.Index);
            }
        }

        prefetcher.Forget(region);
        regions.Unbusy(region);
    }

    /// <summary>Closes what is open.</summary>
    internal void CloseAll()
    {
        while (regions.Open.Length > 0)
            Close(regions.Open[0]);
    }

    /// <summary>
    /// When all are closed: what is under way ends now, and not when a silo answers, since no view leads this client to
    /// those that would.
    /// </summary>
    internal void CancelRequests()
    {
        writeBacks.CancelAll();
        fetcher.CancelAll();
    }

    // Their capacity is used again at once, while the mapping stays until the last engine closes it.
    private void DropOwnPages(Region region)
    {
        long end = region.Pages;
        for (long page = region.NextLive(0, end); page < end; page = region.NextLive(LaneSet.StripeEnd(page), end))
            mapper.Drop(region.AddressOf(page), Math.Min(LaneSet.StripeEnd(page), end) - page);
    }
}
