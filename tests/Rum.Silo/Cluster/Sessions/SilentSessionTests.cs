using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>
/// Programs that say nothing for longer than their lease keep all but the named segments that others ask for.
/// </summary>
public sealed class SilentSessionTests : SeatTests
{
    private const long Lease = LeaseMs * 1_000_000L,
        Most = 40L << 20;

    public SilentSessionTests() => Grace = TimeSpan.FromMinutes(30);

    [Fact]
    public void A_program_that_was_stopped_goes_on_with_its_memory()
    {
        Place place = Found();
        SessionId stopped = Open(place, 1);
        Assert.Equal(RumError.None, Allocate(place, stopped, Most).Error);
        Pass(20 * Lease);
        SilentSession silent = Assert.Single(Assert.IsType<SilentAnswer>(Ask(place, new ListSilent())).Sessions);
        Assert.Equal((stopped, Most), (silent.Session, silent.Bytes));
        Assert.InRange(silent.SilentMs, 20 * LeaseMs, 21 * LeaseMs);

        Assert.Equal(RumError.None, Ask(place, new Heartbeat(stopped)).Error);
        Assert.Empty(Assert.IsType<SilentAnswer>(Ask(place, new ListSilent())).Sessions);
    }

    [Fact]
    public void Who_is_silent_for_too_long_ends()
    {
        Place place = Found();
        SessionId stopped = Open(place, 1);
        Pass(Lease + (long)Grace.TotalNanoseconds + Second);
        Assert.Equal(RumError.SessionExpired, Ask(place, new Heartbeat(stopped)).Error);
    }

    [Fact]
    public void Neither_an_allocation_nor_their_number_ends_unresponsive_sessions()
    {
        Place place = Found();
        SessionId first = Open(place, 1);
        Assert.Equal(RumError.None, Allocate(place, first, Most).Error);
        int opened = 0;
        for (int number = 2; number <= 1100; number++)
        {
            Assert.True(place.Seat.TryAsk(Opening(number), _ => opened++));
            if (number % 100 == 0)
                Until(() => opened == number - 1, "the sessions are open");
        }
        Pass(3 * Lease);

        Result refused = Allocate(place, Open(place, 2000), Most);
        Assert.Equal(RumError.OutOfMemory, refused.Error);
        Assert.Contains("Unresponsive programs hold 40", refused.Message);
        Pass(Second);
        Assert.Equal(1101, Report(place).Sessions);
        Assert.Equal(RumError.None, Ask(place, new Heartbeat(first)).Error);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, false)]
    [InlineData(0, true)]
    public void An_exit_ends_a_session_after_its_lease_unless_a_heartbeat_follows(int leasesBefore, bool beats)
    {
        Place place = Found();
        SessionId session = Open(place, 1);
        Pass(leasesBefore * Lease);
        ulong counter = Review(SessionStep.None, 0).Counter;
        Review(SessionStep.Exit, counter);
        if (leasesBefore == 0)
        {
            Pass(Lease / 2);
            Assert.Equal(SessionPhase.Active, Review(SessionStep.None, 0).Phase);
        }
        if (beats)
            Ask(place, new Heartbeat(session));
        Pass(Lease + Second);

        Assert.Equal(beats ? SessionPhase.Unresponsive : SessionPhase.Expired, Review(SessionStep.None, 0).Phase);

        SessionStanding Review(SessionStep step, ulong counter) =>
            Assert.IsType<StandingsAnswer>(Ask(place, new ReviewSessions([new(session, step, counter)]))).Standings[0];
    }

    [Fact]
    public void A_takeover_leaves_a_session_that_can_lose_one_segment_open()
    {
        Facts = SiloFacts.OfThisBuild;
        Place place = Found();
        Until(
            () =>
                Assert.IsType<StatusAnswer>(Ask(place, new Describe())).Status.Details.Level == FeatureLevel.Supported,
            "the level is raised"
        );
        SessionId stopped = ((SessionResult)Decide(new OpenSession(SessionNonce.Revocable(1), "", "test", 0))).Session;
        var taken = (SegmentResult)Allocate(place, stopped, 1 << 20, key: 7);
        Pass(Lease + Second);
        SessionId successor = Open(place, 2);

        Assert.Equal(RumError.None, Command(place, successor, new Open(successor, 7, OpenMode.Write)).Error);

        Assert.Equal(RumError.None, Ask(place, new Heartbeat(stopped)).Error);
        Assert.Equal([taken.Segment], Assert.IsType<RevokedAnswer>(Ask(place, new GetView(0, stopped))).Segments);
    }

    [Fact]
    public void A_takeover_ends_a_session_that_cannot_lose_one_segment()
    {
        Place place = Found();
        SessionId stopped = Open(place, 1),
            successor = Open(place, 2);
        Assert.Equal(RumError.None, Allocate(place, stopped, 1 << 20, key: 7).Error);
        // Whose lease runs is asked to close it.
        Assert.Equal(RumError.SegmentBusy, Command(place, successor, new Open(successor, 7, OpenMode.Write)).Error);
        Pass(Lease / 2);
        Ask(place, new Heartbeat(successor));
        Pass((Lease / 2) + Second);

        var opened = Assert.IsType<SegmentResult>(
            Command(place, successor, new Open(successor, 7, OpenMode.WriteElseRead))
        );
        Assert.NotEqual(0ul, opened.Token);
        CouncilAnswer told = Ask(place, new Heartbeat(stopped));
        Assert.Equal(RumError.SessionExpired, told.Error);
        Assert.Contains("a segment that it had open for writing", told.Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public void A_successor_does_not_wait_for_the_grain_of_a_session_whose_lease_is_over(int keptMinutes)
    {
        (Grace, ExpiryGrace) = (TimeSpan.FromMinutes(keptMinutes), TimeSpan.FromHours(1));
        Place place = Found();
        Assert.Equal(RumError.None, Allocate(place, Open(place, 1), 1 << 20, key: 7).Error);
        Pass(Lease + Second);
        SessionId successor = Open(place, 2);
        // The first request may be committed just before the expiry.
        Command(place, successor, new Open(successor, 7, OpenMode.Write));
        Assert.Equal(RumError.None, Command(place, successor, new Open(successor, 7, OpenMode.Write)).Error);
    }

    private uint _requests;

    private Result Allocate(Place place, SessionId session, long size, int key = 0) =>
        Command(place, session, new Allocate(session, (UInt128)key, size, 1, SegmentFlags.None, default));

    private Result Command(Place place, SessionId session, Command command) =>
        Assert
            .IsType<CommandAnswer>(Ask(place, new CommandRequest(new RequestId(session, 0, ++_requests), command)))
            .Result;
}
