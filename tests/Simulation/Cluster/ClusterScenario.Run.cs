using Rum.Core.Council;
using Rum.Simulation.Client;

namespace Rum.Simulation.Cluster;

// The course of a run: work under faults, calm, and what must be true in the end.
internal sealed partial class ClusterScenario
{
    private long _rounds;

    // What is lost can't be written back and holds the cache, so that each access may have to wait for its time-out.
    private long PatienceNs => _story.Counts.ContainsKey("power cuts") ? 3_600_000_000_000 : EndsWithinNs;

    /// <summary>Runs to the end. Returns a hash over everything that happened.</summary>
    public ulong Run()
    {
        RunProcesses();
        foreach (SimulatedProcess process in _cluster.Processes)
            if (!SimulatedCluster.IsDead(process))
                process.CheckEnd();
        Settle();
        long snapshots = _snapshots.Complete;
        if (Flushes)
            Until("makes snapshots", () => _snapshots.Complete > snapshots);
        if (_badLink.Exists)
            KeepStill();
        if (_trouble.HasFlag(ClusterTrouble.Clients))
            Succeed();
        _pages.CheckEqual();
        CheckNothingLeft();
        Until("tells silos once what is freed", () =>
            // One whose drain has just ended is started again.
            _cluster.Machines.TrueForAll(static machine => machine.Process != null)
            && Truth.Lifetimes.Untold([.. _cluster.Machines.Select(static machine => machine.Process!.Life)]) == null);
        _story.Count("sessions that ended", Truth.Lifetimes.Ended.Sessions);
        _story.Count("segments that were freed", Truth.Lifetimes.Ended.Segments);
        _story.Count("seconds", World.NowNs / 1_000_000_000);
        _story.Count("heartbeats", _chronicle.Heartbeats);
        _story.Count("pages", _ledger.Completed);
        _story.Count("decrees", (long)Truth.Decree);
        foreach ((string command, long times) in Truth.Commands)
            _story.Count(command, times);
        return World.Trace.Hash ^ _network.TraceHash;
    }

    private void RunProcesses()
    {
        long provokeNs = 0;
        while (!_cluster.Processes.TrueForAll(p => SimulatedCluster.IsDead(p) || (p.Ended && !p.Engine.NeedsSteps)))
        {
            Round();
            if (Broken.Provocation is not { } command || World.NowNs < provokeNs)
                continue;
            provokeNs = World.NowNs + 100_000_000;
            if (
                LeaseGrace > TimeSpan.Zero
                && Truth.Machine.HoldersAgainst(command).Any(it => _chronicle.HasLease(it.Value))
            )
                _cluster.Ask(command);
        }
    }

    /// <summary>
    /// All silos are back, every shard has its copies in sync, clients that died are missed, and nothing is to be
    /// dropped.
    /// </summary>
    private void Settle()
    {
        Until("heals", () =>
        {
            var status = ((StatusAnswer)Truth.Machine.Query(new Describe())).Status;
            return _cluster.Processes.TrueForAll(p => !SimulatedCluster.IsDead(p) || !Truth.Machine.IsOpen(p.Session))
                && status.Learning == 0
                && status.Incomplete == 0
                && status.Members.All(static m => m.ToDrop == 0)
                && _cluster.Machines.TrueForAll(m =>
                    status.Members.Any(s => s.Member.Incarnation == m.Process?.Life && s.Member.State == MemberState.Up)
                );
        });
    }

    /// <summary>Nothing is left to do, and the link stays as bad as it is for a minute.</summary>
    private void KeepStill()
    {
        for (long end = World.NowNs + 60_000_000_000; World.NowNs < end; )
            Step();
    }

    /// <summary>
    /// What a writer that died had on its way may be on one replica and not on another, until the next one opens the
    /// segment.
    /// </summary>
    private void Succeed()
    {
        if (Named == null)
            return;
        var process = new SimulatedProcess(World, this, "successor", _witnessed);
        _cluster.Processes.Add(process);
        _workload.Succeed(process);
        RunProcesses();
        process.CheckEnd();
    }

    /// <summary>When all is freed no silo keeps a page, and the ledger charges nobody.</summary>
    private void CheckNothingLeft()
    {
        long askNs = 0;
        Until("forgets what is freed", () =>
        {
            ClusterStatus status = ((StatusAnswer)Truth.Machine.Query(new Describe())).Status;
            // Who died with it open for writing has it until his lease ends.
            if (Named != null && status.Segments > 0 && World.NowNs >= askNs)
            {
                askNs = World.NowNs + 1_000_000_000;
                _cluster.Ask(new Free(default, default, Workload.Key));
            }
            return status.Segments == 0
                && status.Members.All(static m => m.Charged == 0)
                && _cluster.Machines.TrueForAll(static m => m.Process?.Pool.Statistics.PagesStored == 0);
        });
    }

    private void Until(string what, Func<bool> done)
    {
        long limit = World.NowNs + EndsWithinNs;
        while (!done())
        {
            if (World.NowNs > limit)
                throw World.Wrong($"doesn't come to it that the cluster {what}: {_pages.Shards()}");
            Step();
        }
    }

    private void Round()
    {
        Step();
        if (
            !_cluster.IsCalm
            && _cluster.Processes.TrueForAll(p => p.Budget <= 0 || p.Ended || SimulatedCluster.IsDead(p))
        )
        {
            _cluster.BeginCalm();
            // A link that is bad for long stays so.
            if (!_badLink.Exists)
                _faults.Mend();
        }
        if ((_cluster.IsCalm || _badLink.Exists) && World.NowNs > _cluster.CalmSinceNs + PatienceNs)
            throw World.Wrong(
                $"hangs: {string.Join("; ", _cluster.Processes.SelectMany(p => p.Threads).Where(t => !t.Ended))};"
                    + $" {string.Join("; ", _cluster.Processes)}; {_pages.Shards()}"
            );
    }

    private void Step()
    {
        World.RunDue();
        _chronicle.NowNs = World.NowNs;
        _cluster.Poll();
        _progress.CheckQueues();
        _operators?.CheckReservations();
        if (Flushes)
            _snapshots.Check();
        if (++_rounds % 16 == 0)
            _pages.CheckAcknowledged();
        if (_rounds % ProgressChecks.SpinRounds == 0)
            _progress.CheckSpin();
        _cluster.Advance();
    }
}
