using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>Hands each fault to the part that its page's state calls for.</summary>
internal sealed class FaultHandler(
    IPageMapper mapper,
    PagerEngineOptions options,
    RegionTable regions,
    Fetcher fetcher,
    Prefetcher prefetcher,
    Rescues rescues,
    ZeroPages zeros,
    Evictor evictor,
    FaultWaiters waiters
)
{
    private const int ZeroRun = 16,
        ZeroRunPart = 64;

    /// <inheritdoc cref="PagerEngine.OnFault"/>
    internal void OnFault(nint touched, bool protect, long nowNs)
    {
        nint address = touched & ~(nint)(Layout.PageSize - 1);
        Region? region = regions.Find(address);
        long page = region is null ? 0 : (address - region.Address) >> Layout.PageShift;
        // The region was closed, or the lane handed over, after the message was read.
        if (region is null || !region.Owns(page))
            mapper.Wake(address);
        else if (region[page].State == PageState.Present)
            FaultOnPresent(region, page, protect);
        else
            Bring(region, page, touched, nowNs);
    }

    /// <summary>Asks for pages that a pin waits for; the others' turn comes as these arrive.</summary>
    internal void AskForPins(Region region, long first, long end)
    {
        for (long page = first; page < Math.Min(end, region.Pages); page++)
        {
            PageState state = region[page].State;
            if (state != PageState.Present && (state != PageState.Absent || fetcher.MakeRoomForPin()))
                Bring(region, page, touched: 0, mapper.NowNs);
        }

        fetcher.MapChanged();
    }

    private void Bring(Region region, long page, nint touched, long nowNs)
    {
        PageWord word = region[page];
        bool touches = touched != 0;
        options.PageTrace?.Use(touches ? prefetcher.UseOf(touched) : new(region.AddressOf(page) >> Layout.PageShift));
        evictor.Missed(region.AddressOf(page));
        if (word.State == PageState.Loading)
            prefetcher.Hit(region, page, word.Index, touches, nowNs);
        else if (word.State == PageState.Evicting)
            rescues.Begin(word.Index, touches, nowNs);
        else if (
            region.IsRemote(word)
                ? prefetcher.Miss(region, page, touched, nowNs)
                : FillZeros(region, page, touches, nowNs)
        )
            evictor.WantRoom();
    }

    /// <summary>
    /// Nobody holds anything for the page. A program that fills memory, upwards or downwards, gets a run at a time.
    /// False: as <see cref="Fetcher.StartDemand"/>.
    /// </summary>
    private bool FillZeros(Region region, long page, bool touches, long nowNs)
    {
        int step = prefetcher.Continues(region, page);
        int want = step != 0 ? Math.Min(ZeroRun, options.CachePages / ZeroRunPart) : 1;
        int count = 1;
        while (count < want && Untouched(region, page + step * count))
            count++;
        long first = step < 0 ? page - count + 1 : page;
        // A run may be mapped in part, from its front.
        bool mapped = first < page && zeros.TryMap(region, first, count) && !Untouched(region, page);
        if (!mapped && !zeros.TryMap(region, page, step < 0 ? 1 : count))
            return fetcher.StartDemand(region, page, local: true, touches, nowNs);
        if (mapped)
            prefetcher.Filled(region, page, first, count);
        waiters.Resolved(region, page, nowNs, mapper.NowNs);
        return true;
    }

    private static bool Untouched(Region region, long page)
    {
        if ((ulong)page >= (ulong)region.Pages || !region.Owns(page))
            return false;
        PageWord word = region[page];
        return word.State == PageState.Absent && !region.IsRemote(word);
    }

    /// <summary>
    /// The page is there as far as we know: a repeated message, or a store that met write-protection. If it is not
    /// there (the program itself gave it to the kernel by madvise), it reads as zeros, as that call promises.
    /// </summary>
    private void FaultOnPresent(Region region, long page, bool protect)
    {
        nint address = region.AddressOf(page);
        if (protect)
            mapper.Protect(address, false);
        else if (mapper.Zero(address, 1, out _) == MapOutcome.Exists)
            mapper.Wake(address);
    }
}
