using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.StateMachine;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;

namespace Rum.Simulation.Recovery;

/// <summary>
/// Power cuts of some or all silos at any moment, links that fail in one direction, full disks, and the losses that
/// <c>rum status</c> calls survivable.
/// </summary>
internal sealed class PowerFaults(World world, Truth truth, RunStory story, SimulatedCluster cluster)
{
    private long _linksFailUntilNs;
    private bool _testsClaim;

    /// <summary>Whether no fault is under way or still to come.</summary>
    public bool IsOver => cluster.IsCalm && !_testsClaim;

    public void Schedule() => world.After(world.Random.NextInt64(100_000_000, 3_000_000_000), () =>
        {
            if (cluster.IsCalm)
            {
                cluster.Machines.ForEach(static machine => machine.Recovery!.Disk.RemoveFuse());
                return;
            }
            if (!_testsClaim)
                Fault();
            Schedule();
        });

    private void Fault()
    {
        Random random = world.Random;
        SiloMachine machine = cluster.Machines[random.Next(cluster.Machines.Count)];
        SiloMachine[] victims = [.. cluster.Machines.Where(it => it == machine || random.Next(4) == 0)];
        if (random.Next(2) == 0)
            victims = [.. cluster.Machines];
        VolatileDisk disk = machine.Recovery!.Disk;
        switch (random.Next(10))
        {
            case < 2:
                Cut(victims, "power cuts");
                break;
            case < 4:
                disk.SetFuse(random.Next(16), reads: false, () =>
                    world.After(0, () => Cut(victims, "power cuts during a snapshot"))
                );
                break;
            case < 6:
                Cut(victims, "power cuts");
                disk.SetFuse(random.Next(8), reads: true, () =>
                    world.After(0, () => Cut(victims, "power cuts during a recovery"))
                );
                break;
            case 6:
                FailLinks(machine, random.NextInt64(50_000_000, 3_000_000_000), sends: random.Next(2) == 0);
                break;
            case 7:
                story.Count("full disks");
                disk.IsFull = true;
                world.After(random.NextInt64(100_000_000, 3_000_000_000), () => disk.IsFull = false);
                break;
            default:
                TestClaim(machine);
                break;
        }
    }

    private void Cut(SiloMachine[] victims, string what, long? awayNs = null)
    {
        story.Count(what);
        foreach (SiloMachine machine in victims)
        {
            machine.Kill();
            machine.Recovery!.Disk.LosePower();
            long away = awayNs
                ?? world.Random.NextInt64(1_000_000, world.Random.Next(5) == 0 ? 8_000_000_000 : 600_000_000);
            world.After(away, () => SimulatedCluster.Start(machine));
        }
    }

    private void FailLinks(SiloMachine machine, long forNs, bool sends)
    {
        story.Count("one-way link failures");
        world.Headline(machine.Name, sends ? "cannot send to other silos" : "receives nothing from other silos");
        (int From, int To)[] links =
        [
            .. from own in machine.Endpoints
            from other in cluster.Machines.Where(it => it != machine).SelectMany(static it => it.Endpoints)
            select sends ? (own, other) : (other, own),
        ];
        Array.ForEach(links, link => world.Network.Block(link.From, link.To));
        world.After(forNs, () => Array.ForEach(links, link => world.Network.Unblock(link.From, link.To)));
        _linksFailUntilNs = Math.Max(_linksFailUntilNs, world.NowNs + forNs + ClusterFaults.DoubtNs);
    }

    // The claim is about one more loss, so no other fault may be undetected or follow before the check.
    private void TestClaim(SiloMachine machine)
    {
        if (world.NowNs < _linksFailUntilNs || !cluster.Machines.TrueForAll(IsMember))
            return;
        _testsClaim = true;
        cluster.Machines.ForEach(static it => it.Recovery!.Disk.RemoveFuse());
        cluster.Ask(new Describe(), answer =>
        {
            _testsClaim =
                answer is StatusAnswer { Status: { } status }
                && answer.Decree == truth.Machine.Decree
                && cluster.Machines.TrueForAll(IsMember)
                && ReportMapper.CostOfEnd(status, status.Members.First(it => it.Member.Name == machine.Name)) == "";
            if (!_testsClaim)
                return;
            Cut([machine], "losses that were called survivable", awayNs: 12_000_000_000);
            CheckPagesSurvive(machine);
            cluster.Ask(new CommandRequest(default, new CloseSession(new SessionId(ulong.MaxValue >> 32))), decided =>
            {
                if (decided is not CommandAnswer)
                    throw World.Wrong(
                        $"the loss of {machine.Name} was called survivable, but the council decides nothing"
                    );
                _testsClaim = false;
                SimulatedCluster.Start(machine);
            });
        });
    }

    private void CheckPagesSurvive(SiloMachine gone)
    {
        CouncilMachine council = truth.Machine;
        foreach (SegmentInfo segment in ((SegmentsAnswer)council.Query(new ListSegments(default, 100))).Segments)
        {
            for (long extent = 0; extent < Layout.ExtentsFor(segment.Size); extent++)
            {
                ShardView shard = council.View.Shards[
                    SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, council.RingShards).Value
                ];
                if (
                    shard.State == ShardState.Served
                    && !shard.Replicas.Any(it => it.State == ReplicaState.InSync && cluster.HolderOf(it) != null)
                )
                    throw World.Wrong(
                        $"the loss of {gone.Name} was called survivable, but {segment.Id} has lost extent {extent}"
                    );
            }
        }
    }

    private bool IsMember(SiloMachine machine) =>
        truth.Machine.View.Members.Any(it => it.Incarnation == machine.Process?.Life && it.State == MemberState.Up);
}
