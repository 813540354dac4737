using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// Drops every page of a read-only range, and every fetch that was under way, so that later reads go to the silos.
/// </summary>
/// <remarks>
/// A page that is held or pinned is drained: it takes no new holds or pins, which could overlap for ever. But a thread
/// may need another before it ends the one that it has. So draining pauses, at intervals that double.
/// </remarks>
internal sealed class RefreshCommands(IPageMapper mapper, PagerCore core, RegionEvictor evictor)
{
    /// <summary>The refresh fails with SegmentBusy if one page stays pinned for so long.</summary>
    internal const long PinWaitNs = 5_000_000_000;

    /// <summary>The engine is not notified when a hold ends.</summary>
    internal const long PollNs = 1_000_000;

    private const long FirstDrainNs = 16 << 20;

    /// <summary>Carries a command on, and returns whether it has ended.</summary>
    internal bool AdvanceRefresh(PagerCommand command)
    {
        Region region = command.At!;
        if (!region.ReadOnly)
        {
            command.Result = RumError.InvalidArgument;
            return true;
        }

        long from = command.Cursor;
        core.StopScans(region.Space, from, command.End);
        command.Cursor = DropUntilKept(region, from, command.End);
        if (command.Cursor == command.End)
            return true;
        if (command.Phase == 0 || command.Cursor != from)
            (command.Phase, command.StartNs) = (1, mapper.NowNs);
        long waitedNs = mapper.NowNs - command.StartNs;
        bool fails = waitedNs >= PinWaitNs;
        region.Shared.SetDraining(command.Cursor, !fails && !IsPause(waitedNs));
        command.Result = fails ? RumError.SegmentBusy : RumError.None;
        return fails;
    }

    // The first quarter of the time from each power of two to the next.
    private static bool IsPause(long waitedNs) =>
        waitedNs >= FirstDrainNs && waitedNs >> (BitOperations.Log2((ulong)waitedNs) - 2) == 0b100;

    // Returns the first page that stays, or the end.
    private long DropUntilKept(Region region, long page, long end)
    {
        while ((page = region.Table.NextActive(page, end)) < end)
        {
            if (region[page].IsLocal && region.Shared.IsKept(page))
                return page;
            long stop = Math.Min(PageBlock.EndOf(page), end);
            int count = 0;
            for (long next = page; next < stop; next++)
            {
                if (region[next].Place == PagePlace.Loading)
                    core.Reader.Withdraw(region.Space, next);
                else if (region[next].IsLocal)
                    region.Table[region.Space.Batch[count++] = next] = region[next].At(PagePlace.Moving).WithLives(0);
            }

            if (count > 0)
                evictor.EvictNow(region.Space, count, mapper.NowNs);
            if ((page = region.Table.NextLocal(page, stop)) < stop)
                return page;
        }

        return end;
    }
}
