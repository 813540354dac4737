using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Silo.StateMachine;

namespace Rum.Bench;

/// <summary>Sends a <see cref="DrivenCouncil"/> the requests of a cluster's silos and programs.</summary>
internal sealed class ModelCluster : IDisposable
{
    public const int SegmentsPerProgram = 5;

    private readonly SessionId[] _sessions;
    private ClusterView _view;
    private ulong _counter;
    private (ulong Snapshot, SegmentId LastSegment) _saved;

    /// <summary>Every silo has a data directory. Each program has one named segment, and four anonymous ones.</summary>
    public ModelCluster(int silos, int programs, int shards, byte copies)
    {
        var machine = new CouncilMachine(new Guid("5aad0000-0000-4000-8000-000000000002"), 1, shards);
        machine.Found(1);
        Say(new RaiseLevel(FeatureLevel.Supported));
        Say(new Configure(copies));
        for (int i = 0; i < silos; i++)
            Say(new OfferSeat(((JoinResult)Say(new Join(Silo(i)))).Silo, Silo(i).Incarnation, (ulong)i + 1));
        for (int i = 0; i < programs; i++)
        {
            SessionId session = ((SessionResult)Say(NewProgram())).Session;
            for (int k = 0; k < SegmentsPerProgram; k++)
                Say(Allocation(session, k == 0 ? SegmentKey.FromName($"segment {i}").Value : 0));
        }
        (_sessions, _view, Council) = ([.. machine.Sessions], machine.View, new DrivenCouncil(machine));
        Idle();

        Result Say(Command command) =>
            ClusterSize.Say(
                machine,
                machine.Decree + 1,
                new RequestId(command.Speaker, 0, (uint)machine.Decree),
                command
            );
    }

    public DrivenCouncil Council { get; }

    /// <summary>A program starts, allocates 64 MiB and exits, and the silos that held the memory release it.</summary>
    public void RunProgram()
    {
        SessionId session = ((SessionResult)Council.Say(NewProgram())).Session;
        ClusterView view = Council.Ask<ViewAnswer>(new GetView(0, session)).View!;
        var segment = (SegmentResult)Council.Say(Allocation(session, 0));
        Council.Ask<CouncilAnswer>(new Heartbeat(session));
        Council.Say(new CloseSession(session));
        foreach (Replica replica in view.Shards[segment.FirstShard.Value].Replicas)
            Poll(replica.Silo, replica.Incarnation);
    }

    /// <summary>One second: ten heartbeats and a poll of each silo, and one renewal of each lease.</summary>
    public void Idle()
    {
        const int Beats = 10;
        for (int beat = 0; beat < Beats; beat++)
        {
            Council.NowNs += ObservedClock.LookNs;
            foreach (Member silo in _view.Members)
            {
                Council.Leader.TakeSign(new SiloSign(silo.Id, silo.Incarnation, ++_counter));
                if (silo.Id.Value % Beats == beat && Poll(silo.Id, silo.Incarnation))
                    throw new BenchException($"silo {silo.Name} was told to drop memory that it did not hold");
            }
        }
        foreach (SessionId[] batch in _sessions.Chunk(SessionClaim.BatchMax))
            Council.Ask<LeasesAnswer>(new RenewLeases(batch));
    }

    /// <summary>Another silo joins. Returns how many shards were copied.</summary>
    public int Join()
    {
        Member silo = Silo(_view.Members.Count);
        // The leader notes the version in this heartbeat, and refuses it because the silo is no member yet.
        Council.Leader.TryAsk(HeartbeatOf(default, silo.Incarnation), static _ => { });
        Council.Say(new Join(silo));
        return FinishMoves();
    }

    /// <summary>The newest silo is drained. Returns how many shards were copied.</summary>
    public int Drain()
    {
        Council.Say(new Drain(_view.Members[^1].Id, On: true));
        int copied = FinishMoves();
        return _view.Members[^1].State == MemberState.Left
            ? copied
            : throw new BenchException("a drain did not finish");
    }

    /// <summary>A snapshot is taken. Returns the bytes that the last silo fetched for its part.</summary>
    public long Snapshot()
    {
        Council.Say(new BeginSnapshot("", (long)++_counter));
        var list = Council.Ask<SnapshotsAnswer>(new ListSnapshots());
        ulong id = list.Snapshots[^1].Id;
        Council.Say(new CutSnapshot(id, id, list.Decree, list.ViewDecree, 0));
        long before = 0;
        foreach (SnapshotPart part in Council.Ask<SnapshotsAnswer>(new ListSnapshots()).Snapshots[^1].Parts)
        {
            before = Council.AnswerBytes;
            ulong since = Council.Ask<SnapshotExtrasAnswer>(new GetSnapshotExtras(id)).SameSegmentsSince;
            SegmentId last = since > 0 && since <= _saved.Snapshot ? _saved.LastSegment : default;
            for (bool more = true; more; )
            {
                var duty = Council.Ask<SnapshotDutyAnswer>(new GetSnapshotDuty(id, part.Silo, last));
                (last, more) = (duty.Segments is [.., var it] ? it.Id : last, duty.More);
            }
            _saved.LastSegment = last;
            Council.Say(new SavedSnapshot(id, part.Silo, _view.Members[part.Silo.Value - 1].Incarnation, 0, 0));
        }
        _saved.Snapshot = id;
        return Council.AnswerBytes - before;
    }

    public void Dispose() => Council.Dispose();

    // Large enough for any number of shards.
    private static Member Silo(int number) => ClusterSize.Silo(number) with { Capacity = 16L << 40 };

    private static Allocate Allocation(SessionId session, UInt128 key) =>
        new(session, key, Layout.ExtentSize, 0, SegmentFlags.None, default);

    private OpenSession NewProgram() => new(++_counter, "", "program", CouncilMachine.LeaseMsMax);

    private SiloHeartbeat HeartbeatOf(SiloId silo, Incarnation incarnation) =>
        new(silo, incarnation, _view.Decree) { Facts = SiloFacts.OfThisBuild };

    // True if the silo had something to drop.
    private bool Poll(SiloId silo, Incarnation incarnation)
    {
        if (Council.Ask<SiloHeartbeatAnswer>(HeartbeatOf(silo, incarnation)).LastDrop == 0)
            return false;
        DropsAnswer answer = Council.Ask<DropsAnswer>(new GetDrops(silo, incarnation, 0));
        Council.Say(new Dropped(silo, incarnation, answer.Drops[^1].Sequence));
        return true;
    }

    // In each round, every silo fetches the view, carries out its drops and reports all its copies.
    private int FinishMoves()
    {
        for (int copied = 0; ; )
        {
            var fetch = new GetView(_view.Decree) { Changes = true };
            var answer = Council.Ask<ViewAnswer>(fetch);
            if (answer.Over(_view) is not { } view)
                return copied;
            _view = view;
            foreach (Member silo in view.Members.Where(static it => it.State != MemberState.Left))
            {
                Council.Ask<ViewAnswer>(fetch);
                while (Poll(silo.Id, silo.Incarnation)) { }
            }
            IEnumerable<CaughtUpTogether> reports =
                from it in answer.Change?.Shards.Select(static it => (Index: (int)it.Number, Item: it.Shard))
                    ?? view.Shards.Index()
                where it.Item.Replicas is [.., { State: ReplicaState.Learning }]
                group (new ShardId((ushort)it.Index), it.Item.Epoch) by it.Item.Replicas[^1] into learner
                from some in learner.Chunk(CaughtUpTogether.ShardsMax)
                select new CaughtUpTogether(new SiloLife(learner.Key.Silo, learner.Key.Incarnation), some);
            foreach (CaughtUpTogether report in reports)
            {
                Council.Say(report);
                copied += report.Shards.Count;
            }
        }
    }
}
