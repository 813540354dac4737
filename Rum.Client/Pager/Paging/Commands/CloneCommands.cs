using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>Flushes a region, has the silos share each of its extents with a new segment, and maps that.</summary>
internal sealed class CloneCommands(IPageChannel channel, TrimTable trims, FlushCommands flushing, MapCommands mapping)
{
    // A silo serves no other request while it shares an extent, so few are queued there at a time.
    private const int ExtentsInFlightMax = 4;

    private const int Starting = 0,
        Flushing = 1,
        Sharing = 2;

    /// <summary>Carries a command on; true: it ended.</summary>
    internal bool AdvanceClone(PagerCommand command)
    {
        Region source = command.At!;
        if (command.Phase == Starting)
        {
            if (!channel.Clones || Layout.PagesFor(command.Region.Bytes) != source.Pages)
            {
                command.Result = RumError.InvalidArgument;
                return true;
            }

            (command.Phase, command.RefusedWrites) = (Flushing, source.RefusedWrites);
        }

        if (command.Phase == Flushing)
        {
            if (!flushing.FlushRange(command))
                return false;
            (command.Phase, command.Cursor) = (Sharing, 0);
        }

        if (!Share(command))
            return false;
        // The source's replicas may have differed, and the clone's would then differ at one version for good.
        if (command.Result == RumError.None && source.RefusedWrites != command.RefusedWrites)
            command.Result = RumError.OutOfMemory;
        if (command.Result != RumError.None)
            return true;
        // Without the mark, the clone's next writer would reconcile every page.
        channel.Settle(command.Region.Segment);
        if (!command.SharesOnly)
            command.Result = mapping.MapRegion(command);
        return true;
    }

    private bool Share(PagerCommand command)
    {
        trims.Send(command);
        while (command.Result == RumError.None && command.Cursor < command.End)
        {
            if (!command.At!.Owns(command.Cursor))
            {
                command.Cursor = LaneSet.StripeEnd(command.Cursor);
                continue;
            }

            if (command.Trims == ExtentsInFlightMax || trims.Free is not (>= 0 and var trim))
                return false;
            int count = (int)Math.Min(command.End - command.Cursor, Layout.PagesPerExtent);
            trims.Begin(trim, command, command.Cursor, count);
            command.Cursor += count;
        }

        return command.Trims == 0;
    }
}
