using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>A program allocates when the council already answers, but the silos have not joined yet.</summary>
public sealed class JoiningSiloTests : SeatTests
{
    private int _sessions;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void It_waits_for_the_only_silo_to_rejoin(bool stoppedInOrder)
    {
        Place place = Found();
        if (stoppedInOrder)
            Decide(new Leave(new SiloId(1), new Incarnation(101)));
        Restart(place);
        Assert.True(ReleasedWording.IsWait(Allocate(place, 4)));
        Offer(place, place);
        Assert.Equal("", Allocate(place, 4).Message);
        Assert.Equal(RumError.OutOfMemory, Allocate(place, 64).Error);
    }

    [Fact]
    public void It_waits_for_capacity_that_the_cluster_had_before_it_stopped()
    {
        Place first = Found(),
            second = Join(first, 2);
        Decide(new Leave(new SiloId(2), new Incarnation(102)));
        Restart(first);
        Offer(first, first);
        Assert.Contains($"silo {second.Name} has not joined", Allocate(first, 100).Message);
        Pass(31 * Second);
        Assert.Equal(RumError.OutOfMemory, Allocate(first, 100).Error);
    }

    [Fact]
    public void It_waits_for_as_many_silos_as_a_new_cluster_has_copies()
    {
        Place first = Found();
        Decide(new Configure(2, false));
        Assert.True(ReleasedWording.IsWait(Allocate(first, 4)));
        Join(first, 2);
        Assert.Equal("", Allocate(first, 4).Message);
    }

    [Fact]
    public void It_is_refused_30_seconds_after_the_last_silo_left()
    {
        Place place = Found();
        Pass(60 * Second);
        Decide(new Leave(new SiloId(1), new Incarnation(101)));
        Assert.True(ReleasedWording.IsWait(Allocate(place, 4)));
        Pass(31 * Second);
        Assert.Contains("no silo in the cluster offers memory", Allocate(place, 4).Message);
    }

    private void Restart(Place place)
    {
        place.Restart(place.Name);
        Until(() => place.Seat.LeadsHere, "it leads again");
    }

    private Result Allocate(Place place, long mebibytes)
    {
        SessionId session = Open(place, ++_sessions);
        var allocate = new Allocate(session, 0, mebibytes << 20, 0, default, default);
        return ((CommandAnswer)Ask(place, new CommandRequest(new RequestId(session, 0, 1), allocate))).Result;
    }
}
