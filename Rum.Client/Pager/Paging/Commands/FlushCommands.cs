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
    SegmentBacking backing,
    PageRemover remover,
    PagerCore core,
    RegionEvictor evictor,
    PageHash hash
)
{
    internal bool AdvanceFlush(PagerCommand command)
    {
        if (!command.All)
            return FlushAndMaybeDrop(command);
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
            if (!command.At.Closed && !skipped && !FlushAndMaybeDrop(command))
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
        for (; (page = region.Table.NextActive(page, end)) < end && TryFlush(command, region, page); page++)
            backing.CountFlushed();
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

    private bool FlushAndMaybeDrop(PagerCommand command)
    {
        if (command.Phase == 0)
        {
            if (!FlushRange(command))
                return false;
            if (command.Kind != PagerCommandKind.FlushAndDrop || command.Result != RumError.None)
                return true;
            command.Phase = 1;
            command.Cursor = command.First;
        }

        return DropRange(command);
    }

    private bool TryFlush(PagerCommand command, Region region, long page)
    {
        PageEntry entry = region[page];
        if (backing.IsWriting(entry))
            return IsHopeless(command, entry);
        if (!entry.IsLocal || remover.IsUnchanged(region, page))
            return true;
        int silo = backing.SiloOf(region.Space, page);
        if (core.Writer.LeftFor(silo) <= 0 || cache.Free <= 0)
            return false;
        int frame = cache.TakeFrames(1, out _),
            slot = backing.SlotOf(region, page);
        ulong copied = hash.Copy(cache.AddressOf(frame), mapper.View(region.AddressOf(page)));
        core.Writer.Add(slot, frame, copied, silo, mapper.NowNs);
        backing.Await(slot, command);
        return true;
    }

    // Whether the write of an evicted page was refused for a reason that lasts. The command then fails.
    private bool IsHopeless(PagerCommand command, PageEntry entry)
    {
        RumError error = entry.IsLocal ? RumError.None : Refusals.Hopeless(core.Writer.StatusOf(entry.Slot));
        command.Result = error == RumError.None ? command.Result : error;
        return error != RumError.None;
    }

    /// <summary>Takes every page of the range away from the program that no pin holds.</summary>
    private bool DropRange(PagerCommand command)
    {
        Region region = command.At!;
        long end = Math.Min(command.End, region.Pages);
        if (!evictor.CanEvictNow)
            return false;
        core.StopScans(region.Space, command.First, end);
        while ((command.Cursor = region.Table.NextActive(command.Cursor, end)) < end)
        {
            int most = region.ReadOnly
                    ? PageBlock.Pages
                    : core.Writer.LeftFor(backing.SiloOf(region.Space, command.Cursor)),
                count = 0;
            long first = command.Cursor,
                stop = Math.Min(PageBlock.EndOf(first), end);
            for (; command.Cursor < stop && count < most; command.Cursor++)
            {
                PageEntry entry = region[command.Cursor];
                if (entry.IsLocal && backing.IsWriting(entry))
                    break;
                if (entry.Place == PagePlace.Loading)
                    core.Reader.Withdraw(region.Space, command.Cursor);
                else if (entry.IsLocal)
                    region.Table[region.Space.Batch[count++] = command.Cursor] = entry
                        .At(PagePlace.Moving)
                        .WithLives(0);
            }

            if (count > 0)
                evictor.EvictNow(region.Space, count, mapper.NowNs);
            if (command.Cursor == first)
                return false;
        }

        for (; (command.First = region.Table.NextActive(command.First, end)) < end; command.First++)
            if (region[command.First] is var entry && backing.IsWriting(entry) && !IsHopeless(command, entry))
                return false;
        return true;
    }
}
