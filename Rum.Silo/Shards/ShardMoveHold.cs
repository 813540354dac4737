using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// A snapshot point needs the same view on all silos, and a join or a drain changes the view all the time. Reports of
/// copied shards therefore wait briefly for the point. The copying itself goes on.
/// </summary>
internal sealed class ShardMoveHold(SeatState seat)
{
    private const long HoldNsMax = 5_000_000_000;

    private (ulong Snapshot, long UntilNs) _hold;

    /// <summary>Why a command must wait, as its answer; null if it need not.</summary>
    public Result? Objection(Command command)
    {
        if (command is not CaughtUpTogether || seat.Machine.SnapshotWithoutPoint is not (> 0 and ulong snapshot))
            return null;
        if (snapshot != _hold.Snapshot)
            _hold = (snapshot, seat.NowNs + HoldNsMax);
        return seat.NowNs < _hold.UntilNs
            ? new Result(RumError.Pending, "a snapshot point is being taken; try again.", seat.Machine.Decree)
            : null;
    }
}
