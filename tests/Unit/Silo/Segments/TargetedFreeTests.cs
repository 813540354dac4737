using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>From feature level 3, a free involves only the silos that may hold the segment.</summary>
public sealed class TargetedFreeTests
{
    private const int Silos = 12;
    private readonly CouncilBench _council = new();

    [Theory, InlineData(FeatureLevel.V03, Silos), InlineData(FeatureLevel.V04, 1)]
    public void The_feature_level_decides_which_silos_confirm_a_free(int level, int notified)
    {
        SessionId session = Start(level);
        SegmentResult segment = _council.Allocate(session, 1 << 20);
        _council.Say(new CloseSession(session));
        Assert.Equal(notified, Notified(segment).Length);
        Assert.Contains(Replicas(segment)[0].Silo, Notified(segment));
        _council.DropAll();
        Assert.Equal(0, _council.Charged);
    }

    [Fact]
    public void The_holder_of_a_returned_extent_is_notified()
    {
        SessionId session = Start();
        SegmentResult segment = _council.Allocate(session, 2 * CouncilBench.Extent);
        _council.Say(new ChargeExtents(session, segment.Segment, 0, 1, Charged: false));
        _council.Say(new CloseSession(session));
        Assert.Contains(Replicas(segment)[0].Silo, Notified(segment));
    }

    [Fact]
    public void A_free_that_overtakes_a_reader_reaches_every_silo()
    {
        SessionId session = Start();
        SegmentResult segment = _council.Allocate(session, 1 << 20, "table");
        _council.Open(_council.Session(), "table", OpenMode.Read);
        _council.Say(new Free(session, segment.Segment, 0));
        Assert.Equal(Silos, Notified(segment).Length);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_new_replica_drops_what_its_primary_has_not_dropped_yet(bool fromCheckpoint)
    {
        SessionId session = Start();
        _council.Allocate(session, _council.View.RingShards * CouncilBench.Extent);
        SegmentResult segment = _council.Allocate(session, 1 << 20);
        _council.Say(new Free(session, segment.Segment, 0));
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_council.Machine), out CouncilMachine? read));
        _council.Machine = fromCheckpoint ? read : _council.Machine;

        _council.Say(new Drain(Assert.Single(Notified(segment)), On: true));

        Assert.Equal(ReplicaState.Learning, Replicas(segment)[^1].State);
        Assert.Equal(Replicas(segment).Select(static it => it.Silo).OrderBy(static it => it.Value), Notified(segment));
        _council.Machine.Verify();
    }

    private SessionId Start(int level = FeatureLevel.V04)
    {
        _council.Say(new RaiseLevel(level));
        for (int i = 0; i < Silos; i++)
            _council.Join($"silo{i}", 64 * CouncilBench.Extent);
        return _council.Session();
    }

    private IReadOnlyList<Replica> Replicas(SegmentResult segment) =>
        _council.View.Shards[segment.FirstShard.Value].Replicas;

    private SiloId[] Notified(SegmentResult segment) =>
        [
            .. from member in _council.View.Members
            where _council.Drops(member.Id).Any(drop => drop.Freed && drop.Segment == segment.Segment)
            select member.Id,
        ];
}
