using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;

namespace Rum.Simulation.Recovery;

/// <summary>
/// Drains, replaced machines, machines that never return, damaged blocks, failing disks, orderly stops and power cuts,
/// in a random order. Silos get a few seconds to notice damage. At all other times, whatever is listed as complete must
/// be on the disks, and no segment may go back further than the risk line said.
/// </summary>
internal sealed class DiskFaults(
    World world,
    CouncilMachine council,
    RunStory story,
    SimulatedCluster cluster,
    RecoveryChecks checks
)
{
    public static readonly string[] Events =
    [
        "drains",
        "replaced machines",
        "machines that never return",
        "damaged blocks",
        "failing disks",
        "orderly stops",
        "power cuts",
    ];

    private const int Rounds = 3;
    private const long StepNs = 50_000_000,
        NoticeNs = 6_000_000_000,
        TimeoutNs = 90_000_000_000;

    private readonly DiskAudit _audit = new(council, cluster, checks);
    private readonly List<SiloMachine> _machines = [.. cluster.Machines];

    // Apart from the world's, so that a change to the silos does not change which events the first seeds cover.
    private readonly Random _order = new(world.Seed * 7919);
    private bool _unnoticed;

    // What the script waits for; null once it has come, otherwise why not.
    private sealed record Wait(Func<string?> Obstacle, long WithinNs = TimeoutNs);

    public void Begin()
    {
        IEnumerator<Wait> script = Script().GetEnumerator();
        long since = 0;
        script.MoveNext();
        Step();

        void Step() => world.After(StepNs, () =>
            {
                string? obstacle;
                for (; (obstacle = script.Current.Obstacle()) is null; since = world.NowNs)
                    if (!script.MoveNext())
                        return;
                if (world.NowNs - since > script.Current.WithinNs)
                    throw World.Wrong(
                        $"{obstacle}; {string.Join("; ", [.. checks.Status.Lost, .. council.SnapshotProblems()])}"
                    );
                Step();
            });
    }

    public void Follow(Command command)
    {
        if (command is ReportSnapshotDisk disk && disk.Disk.Problem.Contains("no such file"))
            throw World.Wrong($"a sound disk is reported: {disk.Disk.Problem}");
        if (_unnoticed)
            return;
        if (command is ReportSnapshotCopies { Damage: "" } report)
            _audit.Check(report);
        if (command is SavedSnapshot or UpkeepCommand or Leave or Join or Drain && _audit.FindFault(1) is { } fault)
            throw World.Wrong(fault);
    }

    private IEnumerable<Wait> Script()
    {
        yield return Until(() => checks.Status.Fallback.Id > 1, "there is no snapshot");
        for (int round = 0; round < Rounds; round++)
        {
            yield return Healed();
            if (world.Random.Next(2) == 0)
                cluster.Ask(new BeginSnapshot($"kept{round}", MachineClock.TimeIn(world).ToUnixTimeMilliseconds()));
            yield return Pause(1500);
            SiloMachine machine = _machines[world.Random.Next(_machines.Count)];
            // A quorum must remain.
            int kind = _order.Next(
                council.Council.Count(seat => _machines.Exists(it => it.Disk?.Seat == seat)) < 3 ? 3 : 0,
                Events.Length
            );
            story.Count(Events[kind]);
            world.Headline(machine.Name, Events[kind]);
            Promise();
            IEnumerable<Wait> steps = kind switch
            {
                0 => Empty(machine),
                1 => Replace(machine),
                2 => NeverReturn(machine),
                3 => Damage(machine),
                4 => Fail(machine),
                5 => StopAll(),
                _ => CutPower(),
            };
            foreach (Wait wait in steps)
                yield return wait;
            // Often while repairs are still running.
            foreach (Wait wait in world.Random.Next(3) == 0 ? CutPower() : [])
                yield return wait;
        }
        yield return Healed();
        yield return new Wait(() => _audit.FindFault(_machines.Count), 2 * TimeoutNs);
        cluster.BeginCalm();
    }

    private IEnumerable<Wait> Empty(SiloMachine machine)
    {
        ulong[] before = [.. _audit.Complete.Select(static it => it.Id)];
        for (int tries = 0; tries < 20 && MemberOf(machine).State == MemberState.Up; tries++)
        {
            cluster.Ask(new Drain(MemberOf(machine).Id, true));
            yield return Pause(1000);
        }
        yield return new Wait(() => machine.Process is null ? null : "the drain does not end", 2 * TimeoutNs);
        machine.Recovery!.Disk.Replace();
        _machines.Remove(machine);
        if (
            ((SnapshotsAnswer)council.Query(new ListSnapshots())).Snapshots.Any(it =>
                it.IsIncomplete && before.Contains(it.Id)
            )
        )
            throw World.Wrong("a drain has taken a snapshot away");
    }

    private IEnumerable<Wait> Replace(SiloMachine machine)
    {
        BeginDamage();
        machine.Kill();
        machine.Disk = null;
        machine.Recovery!.Disk.Replace();
        yield return Pause(3000);
        machine.Start();
        yield return Healed();
        yield return Noticed();
    }

    private IEnumerable<Wait> NeverReturn(SiloMachine machine)
    {
        // Only where every page is on a second disk does the promise outlast this one.
        ulong[] single =
        [
            .. Segments()
                .Where(it => it.Copies == 1 || _audit.FindFault(2) is not null)
                .Select(static it => it.Id.Value),
        ];
        foreach (SegmentHistory history in checks.Histories.Where(it => single.Contains(it.Id.Value)))
            history.Promised = 0;
        _machines.Remove(machine);
        machine.Kill();
        if (world.Random.Next(2) == 0)
            _machines.ForEach(Reboot);
        if (!council.HoldsSnapshots(MemberOf(machine).Id) || world.Random.Next(2) == 0)
            cluster.Ask(new Suspect(MemberOf(machine).Id, MemberOf(machine).Incarnation));
        yield return Until(() => MemberOf(machine).State == MemberState.Silent, "the dead silo is not noticed");
        cluster.Ask(new GiveUpSilo(new SiloLife(MemberOf(machine).Id, MemberOf(machine).Incarnation)));
        yield return Until(() => MemberOf(machine).State == MemberState.Left, "the dead silo is not given up");
    }

    private IEnumerable<Wait> Damage(SiloMachine machine)
    {
        BeginDamage();
        foreach (SiloMachine victim in _machines.Where(it => it == machine || world.Random.Next(4) == 0))
            victim.Recovery!.Disk.Damage();
        yield return Noticed();
    }

    private IEnumerable<Wait> Fail(SiloMachine machine)
    {
        BeginDamage();
        machine.Recovery!.Disk.IsFailing = true;
        yield return Until(
            () => council.SnapshotProblems().Any(it => it.Contains($"{machine.Name} cannot save")),
            "the bad disk is not reported"
        );
        yield return Noticed();
        ulong before = checks.Status.Fallback.Id;
        if (_machines.Count > 1 && Segments().All(static it => it.Copies > 1))
            yield return Until(
                () => checks.Status.Fallback.Id > before || Segments().Any(static it => it.Copies == 1),
                "one bad disk stops all snapshots"
            );
        machine.Recovery.Disk.IsFailing = false;
    }

    private IEnumerable<Wait> StopAll()
    {
        SegmentHistory[] histories = [.. checks.Histories];
        Array.ForEach(histories, static it => it.MustLoseNothing = true);
        foreach (SiloMachine machine in _machines.OrderBy(_ => world.Random.Next()).ToArray())
        {
            KillAfter(machine, machine.Process!.Stop());
            yield return Pause(world.Random.Next(3) * 1000);
        }
        yield return Until(() => _machines.TrueForAll(static it => it.Process is null), "a silo does not stop");
        _machines.ForEach(Reboot);
        yield return Healed();
        Array.ForEach(histories, static it => it.MustLoseNothing = false);
    }

    private void KillAfter(SiloMachine machine, Task stop) => world.After(StepNs / 5, () =>
        {
            if (stop.Exception?.InnerException is not (null or CouncilUnreachableException or CouncilRefusedException))
                throw stop.Exception;
            if (stop.IsCompleted)
                machine.Kill();
            else if (machine.Process is not null)
                KillAfter(machine, stop);
        });

    private IEnumerable<Wait> CutPower()
    {
        Promise();
        _machines.ForEach(Reboot);
        yield return Healed();
    }

    private void Reboot(SiloMachine machine)
    {
        machine.Kill();
        machine.Recovery!.Disk.LosePower();
        world.After(world.Random.NextInt64(1_000_000, 600_000_000), () => SimulatedCluster.Start(machine));
    }

    // The risk line covers the segments that its snapshot holds. Later ones are among the changes at risk.
    private void Promise()
    {
        ulong risk = checks.Status.Fallback.Id;
        foreach (SegmentHistory history in checks.Histories)
            history.Promised = history.StatesIn(risk).Count > 0 && HasPages(history.Id) ? risk : 0;
        story.Count("promises", checks.Histories.Count(static it => it.Promised > 0));
    }

    // A power cut takes nothing from a segment that has lost all its pages already.
    private bool HasPages(SegmentId segment) =>
        council.Query(new ShowSegment(default, segment)) is not SegmentAnswer { Details.Places: { } places }
        || places.Any(static place => place.Silo != default);

    private void BeginDamage()
    {
        _unnoticed = true;
        foreach (SegmentHistory history in checks.Histories)
            history.Promised = 0;
    }

    // At least one scrub must have passed, or damage to a second copy could still be unknown.
    private Wait Noticed()
    {
        long scrubbed = world.NowNs + (NoticeNs / 4);
        return new Wait(
            () =>
            {
                string? fault = world.NowNs < scrubbed ? "scrubbing" : _audit.FindFault(1);
                _unnoticed = fault is not null;
                return fault;
            },
            NoticeNs
        );
    }

    private Wait Healed() =>
        Until(
            () =>
                _machines.TrueForAll(it =>
                    it.Process is { ViewDecree: > 0 } && _audit.Running.Any(silo => silo.Incarnation == it.Process.Life)
                )
                && checks.Status.Lost.Count == 0
                && !council.Pause.IsActive
                && council.View.Shards.All(static it =>
                    it.Replicas.All(static copy => copy.State == ReplicaState.InSync)
                ),
            "the cluster does not heal"
        );

    private Wait Pause(int msMax)
    {
        long end = world.NowNs + (world.Random.Next(msMax) * 1_000_000L);
        return Until(() => world.NowNs >= end, "time stands still");
    }

    private static Wait Until(Func<bool> done, string otherwise) => new(() => done() ? null : otherwise);

    private Member MemberOf(SiloMachine machine) => council.View.Members.First(it => it.Name == machine.Name);

    private IReadOnlyList<SegmentInfo> Segments() =>
        ((SegmentsAnswer)council.Query(new ListSegments(default, 100))).Segments;
}
