using Rum.Silo.Paxos;

namespace Rum.Cluster.Tests.Council;

/// <summary>The followers of a lost leader have had no reason to write to each other. One attempt must do.</summary>
public sealed class FirstElectionTests : SeatTests
{
    private readonly Place _leader,
        _second,
        _third;

    public FirstElectionTests()
    {
        _leader = Found();
        (_second, _third) = (Join(_leader, 2), Join(_leader, 3));
        Until(() => Report(_leader).Council.Count(static it => it.Role != "candidate") == 3, "three vote");
        Pass(5 * Second);
    }

    [Fact]
    public void Messages_that_wait_for_a_handshake_leave_without_a_later_one()
    {
        _second.LacksKeys.Add(_third.Name);
        _third.LacksKeys.Add(_second.Name);
        _second.Sent.Clear();
        _third.Sent.Clear();

        _leader.Away = true;
        Until(() => _second.Sent.Concat(_third.Sent).Any(static it => it is Canvass), "a follower canvasses");
        Pass(Second / 5);

        Assert.True(_second.Seat.LeadsHere || _third.Seat.LeadsHere);
    }

    [Fact]
    public void Voters_that_have_moved_since_they_last_spoke_are_found_by_the_log()
    {
        // After an election, a follower knows the first address of the former leader, which follows too.
        _leader.Away = true;
        Until(() => _second.Seat.LeadsHere || _third.Seat.LeadsHere, "another seat leads");
        _leader.Away = false;
        Pass(5 * Second);
        (Place next, Place stays) = _second.Seat.LeadsHere ? (_second, _third) : (_third, _second);
        // The follower misses the canvass with which a seat starts.
        (stays.KnowsSilos, _leader.CannotReach) = (false, stays.Name);
        _leader.Restart("127.0.0.1:11");
        Pass(30 * Second);
        Offer(next, _leader);
        Pass(5 * Second);

        next.Away = true;
        stays.SentTo.Clear();
        Until(() => stays.SentTo.Count > 0, "it canvasses");

        Assert.Contains("127.0.0.1:11", stays.SentTo);
    }
}
