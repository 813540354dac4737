using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using static Rum.Tests.Unit.Core.VersionBench;

namespace Rum.Tests.Unit.Core;

/// <summary>A name whose segment is lost returns to the newest one that a snapshot has under it.</summary>
public sealed class VersionRecoveryTests
{
    private const long Capacity = 1L << 40;
    private static readonly RecoveryRules Rules = new(Automatic: true, [], []);

    private readonly CouncilBench _council = new(ringShards: 16);

    // The version whose bytes each recovered segment has.
    private readonly Dictionary<SegmentId, SegmentId> _loaded = [];

    public VersionRecoveryTests()
    {
        CutPower();
        _council.Say(new RaiseLevel(FeatureLevel.V04));
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Soak.Or(10, 500))];

    private SegmentInfo Current =>
        ((SegmentAnswer)_council.Machine.Query(new ShowSegment(KeyOf("x"), default))).Details!.Info;

    private (SegmentId Version, long Size) Content => (_loaded.GetValueOrDefault(Current.Id, Current.Id), Current.Size);

    private IEnumerable<LossState> Losses =>
        _council.Machine.Recovery.Describe(Rules).Lost.Select(static it => it.State);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Power_cuts_return_it_to_the_last_saved_version_even_during_a_recovery(int seed)
    {
        var random = new Random(seed);
        Publish(1);
        _council.Snapshot();
        var saved = Content;
        for (int step = 0; step < 60; step++)
        {
            switch (random.Next(6))
            {
                case < 2:
                    Publish(random.Next(1, 400 << 20));
                    break;
                case 2:
                    _council.Must(new Open(_council.SessionOf("web"), KeyOf("x"), OpenMode.Read));
                    break;
                case 3:
                    _council.Snapshot();
                    saved = Content;
                    break;
                default:
                    do
                    {
                        CutPower();
                        _council.Must(new BeginRecovery(Rules));
                        Assert.Equal(RumError.Pending, _council.Open(_council.Session(), "x", OpenMode.Read).Error);
                        if (random.Next(3) == 0)
                            _council.Snapshot();
                        DeleteUnneededSnapshots();
                    } while (random.Next(3) == 0);
                    Recover();
                    Assert.Empty(Losses);
                    Assert.Equal(saved, Content);
                    break;
            }
        }

        _council.Must(new Free(default, Current.Id, 0));
        Array.ForEach([.. _council.Machine.Sessions], it => _council.Must(new CloseSession(it)));
        Recover();
        Assert.Equal(0, _council.Charged);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_name_returns_whatever_has_replaced_it(int seed)
    {
        _council.Say(new RaiseLevel(FeatureLevel.V05));
        var random = new Random(seed);
        Publish(1);
        for (int round = 0; round < 10; round++)
        {
            Replace(random);
            _council.Snapshot();
            var saved = (Content, Current.Flags);
            for (int left = random.Next(1, 4); left > 0; left--)
                Replace(random);
            do
            {
                CutPower();
                _council.Must(new BeginRecovery(Rules));
                DeleteUnneededSnapshots();
            } while (random.Next(3) == 0);
            Recover();
            Assert.Empty(Losses);
            Assert.Equal(saved, (Content, Current.Flags));
            Array.ForEach([.. _council.Machine.Sessions], it => _council.Must(new CloseSession(it)));
        }
    }

    [Theory]
    [InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public void It_belongs_to_the_operators_if_the_saved_or_the_lost_segment_did(bool savedDid, bool lostDid)
    {
        _council.Say(new RaiseLevel(FeatureLevel.V05));
        SessionId writer = _council.Session();
        _council.Must(new KeepPrivate(savedDid));
        SegmentId saved = _council.Allocate(writer, 1, "x").Segment;
        _council.Snapshot();
        _council.Must(new Free(writer, saved, 0));
        _council.Must(new KeepPrivate(lostDid));
        _council.Allocate(writer, 2, "x");
        _council.Must(new CloseSession(writer));
        CutPower();
        Recover();
        Assert.Equal((saved, 1), Content);
        Assert.Equal(savedDid || lostDid, KeyOwner.OfSegment(Current.Id) == KeyOwner.Operators);
    }

    [Fact]
    public void An_unreadable_version_is_passed_over_and_a_deleted_one_does_not_return()
    {
        Publish(1);
        ulong first = _council.Snapshot();
        var oldest = Content;
        Publish(2);
        _council.Snapshot();
        Publish(3);
        CutPower();
        Recover(newestReadable: first);
        Assert.Equal(oldest, Content);

        CutPower();
        Recover(newestReadable: 0);
        Assert.Equal([LossState.Unreadable], Losses);

        _council.Must(new Free(default, Current.Id, 0));
        _council.Snapshot();
        Publish(4);
        CutPower();
        Recover();
        Assert.Equal([LossState.NoSnapshot], Losses);
    }

    [Fact]
    public void Pages_that_survived_are_discarded_only_by_an_operator()
    {
        Publish(1);
        ulong snapshot = _council.Snapshot();
        var saved = Content;
        Publish(16 * CouncilBench.Extent);
        _council.Join("b", Capacity);
        Recover();
        Assert.Equal([LossState.WaitsForOperator], Losses);
        _council.Must(new RollBack(Current.Id, snapshot));
        Recover();
        Assert.Equal(saved, Content);
    }

    private void Publish(long size) => _council.Publish(_council.SessionOf("web"), "x", size);

    // With a version, or with an ordinary segment whose writer may still have it open.
    private void Replace(Random random)
    {
        if (Current.Writer.Value != 0)
            _council.Must(new CloseSession(Current.Writer));
        if (random.Next(2) == 0)
        {
            Publish(random.Next(1, 400 << 20));
            return;
        }
        _council.Must(new Free(default, Current.Id, 0));
        SessionId writer = _council.SessionOf("web");
        SegmentId made = _council.Allocate(writer, random.Next(1, 400 << 20), "x").Segment;
        if (random.Next(2) == 0)
            _council.Must(new Close(writer, made));
    }

    private void CutPower() => Array.ForEach(["a", "b"], name => _council.Join(name, Capacity));

    private void DeleteUnneededSnapshots()
    {
        (_, _, var kept, _) = (RetentionAnswer)_council.Machine.Query(new GetRetention());
        var all = ((SnapshotsAnswer)_council.Machine.Query(new ListSnapshots())).Snapshots;
        foreach (ulong id in all.Select(static it => it.Id).Except(kept))
            _council.Must(new DeleteSnapshot(id));
    }

    private void Recover(ulong newestReadable = ulong.MaxValue)
    {
        for (int round = 0; round < 8; round++)
        {
            CatchUp();
            _council.DropAll();
            _council.Must(new BeginRecovery(Rules));
            _council.Reload();
            foreach (Member silo in _council.View.Members)
                Work(new SiloLife(silo.Id, silo.Incarnation), newestReadable);
        }

        Assert.False(_council.Machine.Recovery.FindWork(Rules).Now, "the recovery does not end");
    }

    private void CatchUp()
    {
        foreach ((int index, ShardView shard) in _council.View.Shards.Index())
        {
            foreach (Replica it in shard.Replicas.Where(static it => it.State == ReplicaState.Learning))
                _council.Say(new CaughtUp(it.Silo, it.Incarnation, new((ushort)index), shard.Epoch));
        }
    }

    private void Work(SiloLife silo, ulong newestReadable)
    {
        var duty = (RecoveryDutyAnswer)_council.Machine.Query(new GetRecoveryDuty(silo, default));
        byte[] sent = new byte[1 << 16];
        Assert.True(AnswerCodec.TryDecode(sent.AsSpan(0, AnswerCodec.Encode(sent, duty)), out CouncilAnswer? received));
        Assert.Equal(
            duty.Segments.Select(static it => it.SavedId),
            ((RecoveryDutyAnswer)received).Segments.Select(static it => it.SavedId)
        );
        foreach (DutySegment work in duty.Segments.Where(static it => it.Snapshot != 0))
        {
            var listed = (SnapshotDutyAnswer)
                _council.Machine.Query(new GetSnapshotDuty(work.Snapshot, silo.Silo, default));
            Assert.Equal(work.Segment with { Id = work.SavedId }, Assert.Single(listed.Segments));
            if (work.Snapshot > newestReadable)
                _council.Must(new FailRecovery(duty.Job, RecoveryVerdict.Unreadable, "damaged", [work.Segment.Id]));
            else
                _loaded[work.Segment.Id] = _loaded.GetValueOrDefault(work.SavedId, work.SavedId);
        }

        if (duty.Job != 0)
            _council.Must(new ReportRecovery(duty.Job, silo, 100, 1000));
    }
}
