using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>The leader's rules that keep a growing cluster cheap.</summary>
public sealed class LargeCouncilTests : SeatTests
{
    [Fact]
    public void Few_candidates_get_the_log_and_the_others_take_over_from_dead_ones()
    {
        const int Following = 3 + SpareVoters.Max;
        Place first = Found();
        List<Place> silos = [first, Join(first, 2), Join(first, 3)];
        Until(() => Report(first).Council.Count(static it => it.Role != "candidate") == 3, "three silos vote");
        while (silos.Count <= Following)
            silos.Add(Join(first, silos.Count + 1));
        Pass(2 * Second);
        Place standby = Assert.Single(silos, static it => it.Seat.IsStandby);
        Assert.Empty(standby.Sent);
        Assert.Equal(Following, Report(first).Council.Count);

        silos[2..Following].ForEach(static it => it.Away = true);
        Pass(15 * Second);
        silos[1].Away = true;
        Assert.Equal(RumError.None, Decide(Opening(1).Command).Error);
    }

    [Fact]
    public void Reports_of_copied_shards_wait_briefly_for_a_snapshot_point()
    {
        Facts = SiloFacts.OfThisBuild;
        Place first = Found();
        var report = new CommandRequest(default, new CaughtUpTogether(new(new SiloId(1), new Incarnation(101)), []));
        Assert.Equal(RumError.None, Send());
        Decide(new BeginSnapshot("one", 1));
        Assert.Equal(RumError.Pending, Send());
        Pass(5 * Second);
        Assert.Equal(RumError.None, Send());

        RumError Send() => Assert.IsType<CommandAnswer>(Ask(first, report)).Result.Error;
    }
}
