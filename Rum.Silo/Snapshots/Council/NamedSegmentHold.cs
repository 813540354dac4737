using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// Delays changes to named segments from <see cref="HoldNamedSegments"/> to the snapshot point. It only ensures
/// progress: the state machine still refuses a snapshot point that such a change has overtaken.
/// </summary>
internal sealed class NamedSegmentHold(SeatState seat)
{
    private const long HoldNsMax = 1_000_000_000;

    /// <summary>When the hold ends at the latest; <see cref="long.MaxValue"/> if there is none.</summary>
    public long DueNs { get; private set; } = long.MaxValue;

    public void Learn(Command command)
    {
        // A further attempt does not extend a hold.
        if (command is HoldNamedSegments)
            DueNs = Math.Min(DueNs, seat.NowNs + HoldNsMax);
        else if (command is CutSnapshot or FailSnapshot)
            DueNs = long.MaxValue;
    }

    public void Expire(long nowNs)
    {
        if (nowNs >= DueNs)
            DueNs = long.MaxValue;
    }

    public bool Delays(Command command) => DueNs != long.MaxValue && seat.Machine.ChangesNamedSegments(command);
}
