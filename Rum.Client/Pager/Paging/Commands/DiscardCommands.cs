using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Drops pages, here and at the silos. Each method carries a command on, and returns whether it has ended.
/// </summary>
internal sealed class DiscardCommands(
    IPageMapper mapper,
    CacheMemory cache,
    SegmentBacking backing,
    TrimTable trims,
    PagerCore core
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
        core.StopScans(region.Space, command.First, end);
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
                if (page % PageTable.LeafPages == 0 && region.NextUsed(page, stop) >= page + PageTable.LeafPages)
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
        // Faults near the new end may have brought pages beyond it meanwhile.
        bool remote = false;
        for (long page = pages; (page = region.Table.NextActive(page, region.Pages)) < region.Pages; page++)
            DiscardRun(region, page, Math.Min(PageBlock.EndOf(page), region.Pages), ref remote);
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
        if (backing.IsWriting(region[page]))
            return 0;
        if (region[page].Place == PagePlace.Loading)
            core.Reader.Withdraw(region.Space, page);
        int run = 0;
        while (
            page + run < stop
            && region[page + run].IsLocal
            && !backing.IsWriting(region[page + run])
            && region.Shared.TryClaim(page + run)
        )
            run++;
        if (run == 0 && region[page].IsLocal)
        {
            // The page is pinned or held. A trim of its neighbors may or may not cover it.
            mapper.Clear(region.AddressOf(page));
            if (region[page].Slot >= 0)
                backing[region[page].Slot].Hash = SegmentBacking.Changed;
            return 1;
        }

        for (int i = 0; i < Math.Max(run, 1); i++)
        {
            remote |= region[page + i].Slot != PageEntry.NoSlot;
            region.Table[page + i] = default;
        }

        if (run == 0)
            return 1;
        mapper.Drop(region.AddressOf(page), run);
        cache.GiveUnbacked(run);
        cache.Left(run);
        core.Counts.Discards += run;
        return run;
    }
}
