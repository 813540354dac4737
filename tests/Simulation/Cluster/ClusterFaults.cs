using Rum.Core;
using Rum.Core.Council;
using Rum.Simulation.Client;
using Rum.Tests.Simulated;

namespace Rum.Simulation.Cluster;

/// <summary>
/// What happens to the cluster: deaths, pauses, cuts and bad disks, but never so that a page is lost by right.
/// </summary>
internal sealed class ClusterFaults(
    World world,
    Truth truth,
    RunStory story,
    SimulatedCluster cluster,
    ProgressChecks progress,
    ClusterTrouble trouble,
    byte copies,
    int leaseMs
)
{
    // Who was out of sight may be taken for dead for so long afterwards.
    public const long DoubtNs = 1_500_000_000;

    private ulong _lostSeat;

    /// <summary>Null if the number of copies stays the same.</summary>
    public CopyOperator? Copies { get; init; }

    // Where accesses give up what they wait for too long, all that isn't lost must come sooner.
    public long LongNs => trouble.HasFlag(ClusterTrouble.PowerCuts) ? 700_000_000 : 4_000_000_000;

    public void Schedule() => world.After(world.Random.NextInt64(50_000_000, 1_200_000_000), () =>
        {
            if (cluster.IsCalm)
                return;
            Fault();
            Schedule();
        });

    /// <summary>From now on nothing goes wrong, and all must end.</summary>
    public void Mend()
    {
        world.Headline("network", "is calm from now on");
        int[] all =
        [
            .. cluster.Machines.SelectMany(static machine => machine.Endpoints),
            .. cluster.Processes.SelectMany(static process => ((SessionControl)process.Control).Endpoints),
        ];
        foreach (int from in all)
        {
            foreach (int to in all)
            {
                if (from == to)
                    continue;
                world.Network.SetLink(from, to, LinkSettings.Perfect);
                world.Network.Unblock(from, to);
            }
        }
        foreach (SiloMachine machine in cluster.Machines)
        {
            machine.PausedUntilNs = machine.SlowNs = machine.FullUntilNs = 0;
            machine.Clock.Go();
            SimulatedCluster.Start(machine);
        }
        foreach (SimulatedProcess process in cluster.Processes)
            if (!SimulatedCluster.IsDead(process))
                process.PausedUntilNs = 0;
    }

    /// <summary>
    /// Whether what it holds is elsewhere, too, with silos that live and that nobody misses: of what nobody else has
    /// the loss is by right.
    /// </summary>
    public bool MayFail(SiloMachine machine)
    {
        if (machine.Process is not { } process || Copies is { PermitsFailures: false })
            return false;
        foreach (ShardView shard in truth.Machine.View.Shards.Where((_, index) => Matters(index)))
        {
            if (
                shard.State != ShardState.Served
                || !shard.Replicas.Any(r => r.Incarnation == process.Life && r.State == ReplicaState.InSync)
            )
                continue;
            if (
                !shard.Replicas.Any(r =>
                    r.Incarnation != process.Life
                    && r.State == ReplicaState.InSync
                    && cluster.HolderOf(r) is { } other
                    && IsSound(other)
                )
            )
                return false;
        }
        return true;
    }

    /// <summary>Kills a silo for a moment, if one may fail.</summary>
    public void KillAny()
    {
        SiloMachine[] able = [.. cluster.Machines.Where(it => !cluster.IsCalm && MayFail(it) && IsSound(it))];
        if (able.Length > 0)
            Kill(able[world.Random.Next(able.Length)], world.Random.Next(10_000, 300_000_000));
    }

    private bool Matters(int shard) => Copies?.Matters(shard) ?? (copies == 1 || shard >= truth.Machine.RingShards);

    private void Fault()
    {
        Random random = world.Random;
        SiloMachine machine = cluster.Machines[random.Next(cluster.Machines.Count)];
        if (random.Next(3) == 0)
            machine = cluster.Machines.Find(static m => m.Process?.Seat is { LeadsHere: true }) ?? machine;
        switch (random.Next(20))
        {
            case < 4 when MayFail(machine) && IsSound(machine):
                // Sooner or later than it is missed.
                Kill(
                    machine,
                    random.Next(2) == 0 ? random.Next(10_000, 50_000_000) : random.NextInt64(50_000_000, 4_000_000_000)
                );
                break;
            case 4 or 5 when MayFail(machine):
                Pause(machine, random.NextInt64(1_000_000, LongNs));
                break;
            case 6 or 7:
                story.Count("slow disks");
                machine.SlowNs = random.NextInt64(1_000_000, 300_000_000);
                world.After(random.NextInt64(100_000_000, 2_000_000_000), () => machine.SlowNs = 0);
                break;
            case 8 or 9 when MayFail(machine):
                Isolate(machine, random.NextInt64(10_000_000, LongNs), random.Next(3));
                break;
            case 10 when random.Next(2) == 0:
                Split(random.NextInt64(500_000_000, LongNs));
                break;
            case 11 when trouble.HasFlag(ClusterTrouble.PowerCuts):
                PowerCut();
                break;
            case 12 or 13 when trouble.HasFlag(ClusterTrouble.Clients):
                LoseClient();
                break;
            case 14:
                Drain(machine);
                break;
            case 15 when random.Next(2) == 0:
                machine.Backup = machine.Disk?.Copy();
                break;
            case 16 or 17 when MayFail(machine) && IsSound(machine) && MayLoseDisk(machine):
                LoseDisk(machine);
                break;
            case 18 or 19 when MayFillDisk(machine):
                story.Count("full disks");
                world.Headline(machine.Name, "has a full disk");
                machine.FullUntilNs = world.NowNs + random.NextInt64(10_000_000, 4_000_000_000);
                break;
            default:
                CutOffClient(machine);
                break;
        }
    }

    private void Kill(SiloMachine machine, long awayNs)
    {
        story.Count("deaths");
        machine.Kill();
        world.After(awayNs, () => SimulatedCluster.Start(machine));
    }

    /// <summary>The process ends, and its data directory is gone, or was put back from a copy.</summary>
    private void LoseDisk(SiloMachine machine)
    {
        // What was the council alone leads by itself when it comes back: nobody can notice that
        // (docs/operating/council.md).
        bool copy = machine.Backup != null && world.Random.Next(2) == 0 && machine.Backup.Decree >= truth.GrownSince;
        story.Count(copy ? "disks put back from a copy" : "disks lost");
        world.Headline(machine.Name, copy ? "gets an old copy of its disk" : "loses its disk");
        machine.Kill();
        _lostSeat = machine.Disk!.Seat;
        (machine.Disk, machine.Backup, machine.RolledBack) = (copy ? machine.Backup : null, null, copy);
        world.After(world.Random.NextInt64(1_000_000, 2_000_000_000), () => SimulatedCluster.Start(machine));
    }

    /// <summary>
    /// One at a time, and only while all others of the council live and know of it: who would be left must be able to
    /// notice, and to decide on another. Votes for another council lie on disks until their voters meet again: whom it
    /// would leave in charge must not be gone then.
    /// </summary>
    private bool MayLoseDisk(SiloMachine machine)
    {
        IReadOnlyList<ulong> council = truth.Machine.Council;
        if (
            machine.Disk == null
            || council.Contains(_lostSeat)
            || cluster.Machines.Exists(static m => m.Disk is { ChangesCouncil: true })
        )
            return false;
        int others = cluster.Machines.Count(m =>
            m != machine
            && m.Disk != null
            && council.Contains(m.Disk.Seat)
            && IsSound(m)
            && m.Disk.Decree >= truth.Machine.CouncilSince
        );
        return council.Count >= 3
            && others >= (council.Contains(machine.Disk.Seat) ? council.Count - 1 : (council.Count / 2) + 1);
    }

    /// <summary>Its silo stores pages all the same, so only the council's majority must be elsewhere.</summary>
    private bool MayFillDisk(SiloMachine machine)
    {
        IReadOnlyList<ulong> council = truth.Machine.Council;
        return !trouble.HasFlag(ClusterTrouble.PowerCuts)
            && machine.Disk != null
            && council.Count >= 3
            && cluster.Machines.Count(m =>
                m != machine
                && m.Disk != null
                && council.Contains(m.Disk.Seat)
                && IsSound(m)
                && m.FullUntilNs <= world.NowNs
            )
                > council.Count / 2;
    }

    private void Pause(SiloMachine machine, long forNs)
    {
        story.Count("pauses");
        world.Headline(machine.Name, "stands still for {0} us", forNs / 1000);
        machine.PausedUntilNs = world.NowNs + forNs;
        machine.DoubtfulUntilNs = machine.PausedUntilNs + DoubtNs;
    }

    /// <summary>
    /// A silo and the others don't hear each other, or only in one direction; clients reach it all the same.
    /// </summary>
    private void Isolate(SiloMachine machine, long forNs, int directions)
    {
        story.Count("silos cut off");
        world.Headline(machine.Name, "is cut off from the other silos for {0} us", forNs / 1000);
        int[] others =
        [
            .. cluster.Machines.Where(other => other != machine).SelectMany(static other => other.Endpoints),
        ];
        if (directions != 1)
            Cut(machine.Endpoints, others, forNs);
        if (directions != 2)
            Cut(others, machine.Endpoints, forNs);
        machine.DoubtfulUntilNs = world.NowNs + forNs + DoubtNs;
    }

    /// <summary>No silo hears another, so no council of several has a majority; pages must go on.</summary>
    private void Split(long forNs)
    {
        if (cluster.IsCalm)
            return;
        if (cluster.Machines.Exists(machine => !IsSound(machine)))
        {
            // All are sound too seldom to leave this to chance.
            world.After(100_000_000, () => Split(forNs));
            return;
        }
        story.Count("splits");
        world.Headline("network", "lets no silo hear another for {0} us", forNs / 1000);
        foreach (SiloMachine machine in cluster.Machines)
        {
            Cut(
                machine.Endpoints,
                [.. cluster.Machines.Where(other => other != machine).SelectMany(static other => other.Endpoints)],
                forNs
            );
            machine.DoubtfulUntilNs = world.NowNs + forNs + DoubtNs;
        }
        progress.ExpectPages(forNs);
    }

    private void PowerCut()
    {
        story.Count("power cuts");
        foreach (SiloMachine machine in cluster.Machines)
            Kill(machine, world.Random.NextInt64(1_000_000, 2_000_000_000));
    }

    /// <summary>A client dies, or stands still and doesn't know afterwards that its session is over.</summary>
    private void LoseClient()
    {
        SimulatedProcess process = cluster.Processes[world.Random.Next(cluster.Processes.Count)];
        if (process.PausedUntilNs > world.NowNs)
            return;
        bool dies = world.Random.Next(3) == 0;
        story.Count(dies ? "clients that died" : "clients that stood still");
        world.Headline(process.Name, dies ? "dies" : "stands still");
        process.PausedUntilNs = dies
            ? long.MaxValue
            : world.NowNs + world.Random.NextInt64(10_000_000, 3_000_000L * leaseMs);
    }

    private void Drain(SiloMachine machine)
    {
        if (cluster.Machines.Count <= copies || machine.Process is not { Id.Value: > 0 } process)
            return;
        story.Count("drains");
        world.Headline(machine.Name, "is drained");
        SiloId silo = process.Id;
        // The cancellation also waits for the answer: during an election it could overtake the drain.
        int awaited = 2;
        cluster.Ask(new CommandRequest(default, new Drain(silo, On: true)), _ => CancelAfterBoth());
        world.After(world.Random.NextInt64(100_000_000, 3_000_000_000), CancelAfterBoth);

        void CancelAfterBoth()
        {
            if (--awaited == 0)
                cluster.Ask(new Drain(silo, On: false));
        }
    }

    /// <summary>One direction between a silo and a client is cut for a while.</summary>
    private void CutOffClient(SiloMachine machine)
    {
        story.Count("clients cut off");
        Random random = world.Random;
        int[] client = [.. ((SessionControl)cluster.Processes[random.Next(cluster.Processes.Count)].Control).Endpoints];
        bool up = random.Next(2) == 0;
        world.Headline(machine.Name, up ? "hears nothing of a client" : "isn't heard by a client");
        Cut(up ? client : machine.Endpoints, up ? machine.Endpoints : client, random.Next(1_000_000, 800_000_000));
    }

    private void Cut(IReadOnlyList<int> from, IReadOnlyList<int> to, long forNs)
    {
        foreach (int a in from)
        foreach (int b in to)
            world.Network.Block(a, b);
        world.After(forNs, () =>
        {
            foreach (int a in from)
            foreach (int b in to)
                world.Network.Unblock(a, b);
        });
    }

    private bool IsSound(SiloMachine machine) => machine.Process != null && machine.DoubtfulUntilNs <= world.NowNs;
}
