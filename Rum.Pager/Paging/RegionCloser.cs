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
    /// Unmaps a region now. Requests that are outstanding go on by themselves: they keep their slots until they end,
    /// and what they bring is dropped.
    /// </summary>
    internal void Close(Region region)
    {
        region.Busy++;
        region.Closed = true;
        regions.Close(region);
        // Only a program that took pages away itself can make a user wait for the pager; then the mapping goes under
        // it.
        if (region.TryEndUsers(UsersWaitNs))
            pins.Forget(region);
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
}
