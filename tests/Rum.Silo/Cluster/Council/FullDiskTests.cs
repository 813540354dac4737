using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Paxos;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Council;

/// <summary>
/// Seats whose disks fail, in a time of their own: they are silent, and come back as after a restart.
/// </summary>
public sealed class FullDiskTests : SeatTests
{
    // A write that fails may be on the disk all the same, or in part: after a failed fsync nobody knows.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_seat_decides_nothing_until_its_disk_takes_it_and_ends_no_session_for_it(bool wrote)
    {
        Place place = Found();
        SessionId session = Open(place, 1);
        (place.Disk.Full, place.Disk.WritesAllTheSame) = (true, wrote);

        Assert.Equal(RumError.NotLeader, Ask(place, Opening(2)).Error);
        Assert.False(place.Seat.LeadsHere);
        Pass(3 * Second);
        CouncilAnswer refused = Ask(place, Opening(2));
        Assert.Equal(RumError.Unavailable, refused.Error);
        Assert.Contains("no room", refused.Message);
        // Nobody else could have decided anything, so what it knows is true still.
        Assert.Equal(RumError.None, Ask(place, new Heartbeat(session)).Error);
        ClusterReport report = Report(place);
        Assert.Contains("no room", Assert.Single(report.Council).Trouble);
        Assert.Contains("cannot commit anything now", report.Survivable);

        int before = place.Disk.Openings;
        Pass(60 * Second);
        Assert.InRange(place.Disk.Openings - before, 5, 10);
        place.Disk.Full = false;
        Pass(11 * Second);

        Assert.True(place.Seat.LeadsHere);
        Assert.Equal("", place.Seat.Trouble);
        Assert.Equal(2ul, place.Disk.Start);
        Assert.Equal(RumError.None, Ask(place, new Heartbeat(session)).Error);
        Assert.NotEqual(session, Open(place, 2));
        Assert.Equal(1, place.Said("does not vote until"));
        Assert.Equal(1, place.Said("votes again"));
        // The lease that began with its return ends as any other.
        Pass((LeaseMs * 1_000_000L) + Second);
        Assert.Equal(RumError.SessionExpired, Ask(place, new Heartbeat(session)).Error);
    }

    // Others fill it again as soon as there is room.
    [Fact]
    public void The_only_seat_knows_what_it_knew_when_its_disk_fails_again_before_it_leads()
    {
        Place place = Found();
        SessionId session = Open(place, 1);
        (place.Disk.Full, place.Disk.Opens) = (true, true);
        Ask(place, Opening(2));
        Pass(30 * Second);

        Assert.InRange(place.Disk.Openings, 2, 10);
        Assert.Equal(RumError.None, Ask(place, new Heartbeat(session)).Error);
        Assert.Equal(RumError.Unavailable, Ask(place, Opening(2)).Error);

        place.Disk.Full = false;
        Pass(11 * Second);
        Assert.Equal(RumError.None, Ask(place, new Heartbeat(session)).Error);
        Assert.NotEqual(session, Open(place, 2));
    }

    [Fact]
    public void A_leader_whose_disk_fails_gives_way_and_says_nothing_but_why()
    {
        Place first = Found(),
            second = Join(first, 2),
            third = Join(first, 3);
        Until(
            () => Report(first).Council.Count(static seat => seat.Role != "candidate" && seat.Behind == 0) == 3,
            "three seats are the council"
        );
        first.Disk.Full = true;
        Ask(first, Opening(1));
        first.Sent.Clear();
        Until(() => second.Seat.LeadsHere || third.Seat.LeadsHere, "another seat leads");
        Place leader = second.Seat.LeadsHere ? second : third;

        Open(leader, 1);
        Pass(Second);
        ClusterReport report = Report(leader);
        Assert.Contains("no room", report.Council.Single(seat => seat.Endpoint == first.Name).Trouble);
        Assert.Contains("the council of 3 cannot lose another silo now", report.Survivable);
        Assert.StartsWith("only the loss of " + first.Name, report.Survivable);
        Assert.NotEmpty(first.Sent);
        Assert.All(first.Sent, static message => Assert.IsType<Unable>(message));
        // Who asks it is sent to the one that leads.
        CouncilAnswer sent = Ask(first, Opening(2));
        Assert.Equal((RumError.NotLeader, leader.Name), (sent.Error, sent.Message));

        first.Disk.Full = false;
        Pass(11 * Second);
        Assert.All(Report(leader).Council, static seat => Assert.Equal((0ul, ""), (seat.Behind, seat.Trouble)));
        Assert.Equal(2ul, first.Disk.Start);
        Assert.Equal(1, first.Said("Until then 2 of 3 members vote"));
        // It votes: without one of the others it is needed.
        (leader == second ? third : second).Away = true;
        Open(leader, 3);
    }
}
