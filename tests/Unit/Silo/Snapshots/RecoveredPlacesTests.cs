using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>A council that is founded anew from a seat which lacks the decrees in which shards moved.</summary>
public sealed class RecoveredPlacesTests
{
    private readonly CouncilBench _council = new();

    [Fact]
    public void Pages_are_looked_for_where_they_went()
    {
        SiloId before = _council.Join("a", 8 * CouncilBench.Extent);
        SegmentResult kept = _council.Allocate(_council.Session(), CouncilBench.Extent, "kept");
        byte[] seen = CouncilSnapshot.Encode(_council.Machine);

        SiloId now = _council.Join("b", 8 * CouncilBench.Extent);
        _council.Say(new Drain(before, true));
        ShardView learning = _council.View.Shards[kept.FirstShard.Value];
        _council.Say(new CaughtUp(now, _council.Life(now), kept.FirstShard, learning.Epoch));
        ClusterView served = _council.View;
        Assert.Equal(now, Assert.Single(served.Shards[kept.FirstShard.Value].Replicas).Silo);

        Assert.True(CouncilSnapshot.TryDecode(seen, out CouncilMachine? machine));
        _council.Machine = Assert.IsType<CouncilMachine>(machine.WithPlacesOf(served));
        _council.Machine.Refound(7);
        _council.Machine.Verify();
        ShardView found = _council.View.Shards[kept.FirstShard.Value];
        Assert.Equal((ShardState.Served, now), (found.State, Assert.Single(found.Replicas).Silo));
        Assert.True(found.Epoch >= served.Shards[kept.FirstShard.Value].Epoch);
        Assert.Equal(MemberState.Left, _council.View.Members.Single(member => member.Id == before).State);
        Assert.Equal(RumError.None, _council.Open(_council.Session(), "kept", OpenMode.Write).Error);
    }

    [Fact]
    public void What_its_silo_lost_meanwhile_is_lost()
    {
        _council.Join("a", 8 * CouncilBench.Extent);
        SegmentResult kept = _council.Allocate(_council.Session(), CouncilBench.Extent, "kept");
        byte[] seen = CouncilSnapshot.Encode(_council.Machine);
        _council.Join("a", 8 * CouncilBench.Extent);

        Assert.True(CouncilSnapshot.TryDecode(seen, out CouncilMachine? machine));
        _council.Machine = Assert.IsType<CouncilMachine>(machine.WithPlacesOf(_council.View));
        _council.Machine.Refound(7);
        _council.Machine.Verify();
        Assert.Equal(ShardState.Lost, _council.View.Shards[kept.FirstShard.Value].State);
    }

    [Fact]
    public void A_view_that_is_no_later_one_of_this_cluster_is_not_taken()
    {
        _council.Join("a", 8 * CouncilBench.Extent);
        ClusterView view = _council.View;
        Assert.Null(_council.Machine.WithPlacesOf(view));
        Assert.Null(_council.Machine.WithPlacesOf(view with { Decree = view.Decree + 9, Generation = 5 }));
        Assert.NotNull(_council.Machine.WithPlacesOf(view with { Decree = view.Decree + 9 }));
    }
}
