using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Drops pages, here and at the silos. Each method carries a command on, and returns whether it has ended.
/// </summary>
internal sealed class DiscardCommands(
    IPageMapper mapper,
    CacheMemory cache,
    ResidentTable residents,
    TrimTable trims,
    Fetcher fetcher,
    PagerCounts counts,
    PagerAlarm alarm
)
{
    internal bool AdvanceDiscard(PagerCommand command)
    {
        Region region = command.At!;
        if (region.ReadOnly)
        {
            command.Result = RumError.ReadOnly;
            return true;
        }

        trims.Send(command);
        long end = Math.Min(command.End, region.Pages);
        while ((command.Cursor = region.NextUsed(command.Cursor, end)) < end)
        {
            int trim = trims.Free;
            if (trim < 0)
                return false;
            long first = command.Cursor;
            long stop = Math.Min(end, (Layout.ExtentOfPage(first) + 1) * Layout.PagesPerExtent);
            long page = first;
            bool remote = false;
            while (page < stop)
            {
                int gone = DiscardRun(region, page, stop, ref remote);
                if (gone == 0)
                    break;
                page += gone;
                if ((page & (SharedRegion.ChunkPages - 1)) == 0 && region.NextUsed(page, stop) != page)
                    break;
            }

            if (page == first)
                return false;
            command.Cursor = page;
            if (!remote)
                continue;
            trims.Begin(trim, command, first, (int)(page - first));
        }

        return command.Trims == 0;
    }

    internal bool AdvanceResize(PagerCommand command)
    {
        Region region = command.At!;
        if ((command.Cursor < region.Pages || command.Trims > 0) && !AdvanceDiscard(command))
            return false;
        if (command.Result != RumError.None)
            return true;
        long pages = Layout.PagesFor(command.Length);
        command.Result = region.Shared.Cover(pages)
            ? mapper.ResizeRegion(
                region.Address,
                region.Pages << Layout.PageShift,
                pages << Layout.PageShift,
                region.ReadOnly
            )
            : RumError.OutOfMemory;
        if (command.Result == RumError.None)
            region.Pages = pages;
        return true;
    }

    /// <summary>Drops a run of pages in the same state; 0: the next page must be waited for.</summary>
    private int DiscardRun(Region region, long page, long stop, ref bool remote)
    {
        PageWord word = region[page];
        if (word.State == PageState.Loading)
        {
            fetcher.DropIfAhead(word.Index);
            word = region[page];
        }

        if (word.State is PageState.Loading or PageState.Evicting || word.Writing)
            return 0;
        if (word.State == PageState.Absent)
        {
            remote |= region.IsRemote(word);
            if (word.Pins == 0)
                region.Set(page, word.Discard());
            return 1;
        }

        if (word.Pins > 0 || region.Shared.IsHeld(page))
        {
            mapper.Clear(region.AddressOf(page));
            return 1;
        }

        int run = 0;
        while (page + run < stop && region.IsDroppable(page + run))
            run++;
        run = region.Shared.Leave(page, run);
        if (run == 0)
        {
            // Held since a moment ago: next time it is cleared in place.
            region.Shared.Left(page);
            alarm.Arm(mapper.NowNs + Evictor.HeldRetryNs);
            return 0;
        }

        for (int i = 0; i < run; i++)
        {
            PageWord present = region[page + i];
            remote |= region.IsRemote(present);
            residents.Remove(present.Index);
            region.Set(page + i, present.Discard());
        }

        region.Shared.Left(page);
        mapper.Drop(region.AddressOf(page), run);
        cache.GiveUnbacked(run);
        counts.Discards += run;
        return run;
    }
}
