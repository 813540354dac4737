using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Every store before a flush is at the silos when it ends, and the program goes on storing meanwhile. Each method
/// carries a command on, and returns whether it has ended.
/// </summary>
internal sealed unsafe class FlushCommands(
    IPageMapper mapper,
    RegionTable regions,
    CacheMemory cache,
    ResidentTable residents,
    WriteBackTable writes,
    WriteBackSender sender,
    Evictor evictor,
    Fetcher fetcher,
    PageHash hash
)
{
    internal bool AdvanceFlush(PagerCommand command, bool drop)
    {
        if (!command.All)
            return FlushAndMaybeDrop(command, drop);
        while (command.RegionCursor < regions.Open.Length || command.At is not null)
        {
            if (command.At is null)
            {
                command.At = regions.Open[command.RegionCursor];
                command.First = command.Cursor = 0;
                command.End = command.At.Pages;
                command.Phase = 0;
            }

            bool skipped = command.Skipped.AsSpan().BinarySearch(command.At.Address) >= 0;
            if (!command.At.Closed && !skipped && !FlushAndMaybeDrop(command, drop))
                return false;
            command.RegionCursor = NextRegion(command.At);
            command.At = null;
        }

        return true;
    }

    /// <summary>
    /// Sends a copy of each page whose hash differs from what the silo has. The copy is taken while the program may
    /// store: stores made before the call are in it; a later one leaves the page's hash different from the recorded
    /// one, so the page stays dirty.
    /// </summary>
    internal bool FlushRange(PagerCommand command)
    {
        Region region = command.At!;
        long end = Math.Min(command.End, region.Pages);
        if (region.ReadOnly || region.Gone)
            command.Cursor = end;
        if (region.Gone)
            command.Result = RumError.SessionExpired;
        long page = command.Cursor;
        for (; (page = region.NextLive(page, end)) < end; page++)
        {
            PageWord word = region[page];
            if (
                word.State == PageState.Evicting
                && Refusals.Hopeless(writes[word.Index].Status) is var error and not RumError.None
            )
            {
                command.Result = error;
                continue;
            }

            if (word.State == PageState.Evicting || word.State == PageState.Present && word.Writing)
                break;
            if (word.State != PageState.Present || evictor.IsClean(region, page, residents[word.Index].Hash))
                continue;
            if (sender.LeftFor(region, page) <= 0)
                break;
            int slot = cache.Take(1, out _);
            if (slot < 0 && (fetcher.DropOneAhead() || evictor.EvictSome(1) > 0))
            {
                // Eviction may have taken this very page.
                page--;
                continue;
            }

            if (slot < 0)
                break;
            PageInstaller.Copy(cache.AddressOf(slot), mapper.View(region.AddressOf(page)));
            int write = sender.Begin(region, page, slot, hash.Of(cache.AddressOf(slot)), command);
            region.Set(page, word.StartWrite());
            command.Writes++;
            sender.Send(write);
        }

        command.Cursor = page;
        return page >= end && command.Writes == 0;
    }

    /// <summary>
    /// The place of the first region above <paramref name="done"/>: regions may come and go between two steps.
    /// </summary>
    private int NextRegion(Region done)
    {
        int i = 0;
        while (i < regions.Open.Length && regions.Open[i].Address <= done.Address)
            i++;
        return i;
    }

    private bool FlushAndMaybeDrop(PagerCommand command, bool drop)
    {
        if (command.Phase == 0)
        {
            if (!FlushRange(command))
                return false;
            if (!drop || command.Result != RumError.None)
                return true;
            command.Phase = 1;
            command.Cursor = command.First;
        }

        return DropRange(command);
    }

    /// <summary>Takes every page of the range away from the program that no pin holds.</summary>
    private bool DropRange(PagerCommand command)
    {
        Region region = command.At!;
        long end = Math.Min(command.End, region.Pages);
        long page = command.Cursor;
        while ((page = region.NextLive(page, end)) < end)
        {
            PageWord word = region[page];
            if (word.State == PageState.Loading)
                fetcher.DropIfAhead(word.Index);
            word = region[page];
            if (word.State == PageState.Evicting || word.State == PageState.Present && word.Writing)
                break;
            if (word.State == PageState.Loading || word.State == PageState.Absent || word.Pins > 0)
            {
                page++;
                continue;
            }

            if (sender.LeftFor(region, page) <= 0)
                break;
            int run = 1;
            long stop = Math.Min(end, (Layout.ExtentOfPage(page) + 1) * Layout.PagesPerExtent);
            while (run < SlotPool.Run && page + run < stop && region.IsDroppable(page + run))
                run++;
            int gone = evictor.EvictRun(region, page, run);
            page += Math.Max(gone, 1);
        }

        command.Cursor = page;
        return page >= end && !AnyEvicting(region, command.First, end);
    }

    private static bool AnyEvicting(Region region, long first, long end)
    {
        for (long page = first; (page = region.NextLive(page, end)) < end; page++)
            if (region[page].State == PageState.Evicting)
                return true;
        return false;
    }
}
