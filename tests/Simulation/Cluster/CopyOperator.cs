using Rum.Core;
using Rum.Core.Council;
using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

/// <summary>
/// An operator who takes the cluster's number of copies from 1 to 2 to 3 to 1, again and again. Silos fail meanwhile,
/// except at one copy, where that loses pages by right.
/// </summary>
internal sealed class CopyOperator(World world, Truth truth, RunStory story, SimulatedCluster cluster)
{
    private bool _isAsking,
        _isLowering;

    public bool PermitsFailures => !_isLowering && truth.Machine.DefaultCopies > 1;

    /// <summary>Called shortly after the number has risen.</summary>
    public Action? Raised { get; set; }

    public void Schedule() => world.After(world.Random.NextInt64(100_000_000, 1_500_000_000), () =>
        {
            if (cluster.IsCalm)
                return;
            byte next = (byte)((truth.Machine.DefaultCopies % 3) + 1);
            if (!_isAsking && (next > 1 || cluster.Machines.TrueForAll(IsSound)))
                Change(next);
            Schedule();
        });

    /// <summary>Whether a shard's block has, or may get, a segment.</summary>
    public bool Matters(int shard)
    {
        int ring = truth.Machine.RingShards;
        var listed = (SegmentsAnswer)truth.Machine.Query(new ListSegments(default, 1000));
        return listed.Segments.Any(it => it.FirstShard.Value / ring == shard / ring)
            || truth.Machine.View.Shards.Skip(shard / ring * ring).Take(ring).Any(static it => it.Replicas.Count > 1);
    }

    private bool IsSound(SiloMachine machine) =>
        machine.Process is { } process
        && machine.DoubtfulUntilNs <= world.NowNs
        && truth.Machine.View.Members.Any(it => it.Incarnation == process.Life);

    private void Change(byte copies)
    {
        (_isAsking, _isLowering) = (true, copies == 1);
        cluster.Ask(new CommandRequest(default, new Configure(copies)), answer =>
        {
            (_isAsking, _isLowering) = (false, false);
            if (answer is not CommandAnswer { Result.Error: RumError.None })
                return;
            story.Count($"changes to {copies} copies");
            if (copies > 1)
                world.After(world.Random.NextInt64(0, 200_000_000), () => Raised?.Invoke());
        });
    }
}
