using Rum.Core;
using Rum.Core.Council;
using Rum.Silo;
using Rum.Silo.StateMachine;

namespace Rum.Grains.Placement;

/// <summary>
/// Deactivates the grains of segments that were freed without a call to them: with their session, by a restore, or by a
/// command that bypassed the grains. One caller at a time.
/// </summary>
internal sealed class FreedSegments(SiloNode node, GrainCouncil council, LocalGrains local)
{
    private const long SweepIntervalMs = 2000;

    private readonly Queue<(IGrainContext Context, IRingGrain Grain)> _unchecked = new();
    private ulong _sweptDecree;
    private long _sweptMs;

    /// <summary>Asks the council about one batch of this silo's grains, if its log has grown since they were.</summary>
    public async Task StepAsync()
    {
        if (_unchecked.Count == 0)
            BeginSweep();
        var batch = new Dictionary<SegmentId, (IGrainContext Context, IRingGrain Grain)>();
        while (batch.Count < CouncilMachine.AuditMax && _unchecked.TryDequeue(out var one))
            batch[one.Grain.Segment] = one;
        if (batch.Count == 0)
            return;
        if (await council.AskAsync(new Audit([.. batch.Keys])) is not DropsAnswer freed)
        {
            _sweptDecree = 0;
            return;
        }
        foreach (Drop drop in freed.Drops)
        {
            // Its name may belong to a new segment by now.
            if (batch.TryGetValue(drop.Segment, out var one) && one.Grain.Segment == drop.Segment)
                one.Context.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "its segment was freed"));
        }
    }

    private void BeginSweep()
    {
        if (node.Membership.Decree == _sweptDecree || Environment.TickCount64 - _sweptMs < SweepIntervalMs)
            return;
        (_sweptDecree, _sweptMs) = (node.Membership.Decree, Environment.TickCount64);
        foreach ((IGrainContext context, IRingGrain grain) in local.All)
        {
            if (grain.Segment.Value != 0)
                _unchecked.Enqueue((context, grain));
        }
    }
}
