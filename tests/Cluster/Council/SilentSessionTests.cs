using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>
/// Programs that say nothing for longer than their lease: they lose what others ask for, and nothing before.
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

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Room_is_taken_from_the_longest_silence_first_and_only_where_it_helps(int grainHours)
    {
        ExpiryGrace = TimeSpan.FromHours(grainHours);
        Place place = Found();
        SessionId first = Open(place, 1);
        Assert.Equal(RumError.None, Allocate(place, first, 20 << 20).Error);
        Pass(Second);
        SessionId second = Open(place, 2);
        Assert.Equal(RumError.None, Allocate(place, second, 20 << 20).Error);
        Pass(3 * Lease);
        SessionId living = Open(place, 3);

        // The silo has 64 MiB: that is never enough, and nobody loses anything for it.
        Assert.Equal(RumError.OutOfMemory, Allocate(place, living, 100 << 20).Error);
        Assert.Equal(2, Assert.IsType<SilentAnswer>(Ask(place, new ListSilent())).Sessions.Count);

        Assert.Equal(RumError.Pending, Allocate(place, living, Most).Error);
        Pass(Second);
        CouncilAnswer told = Ask(place, new Heartbeat(first));
        Assert.Equal(RumError.SessionExpired, told.Error);
        Assert.Contains("its capacity was needed by", told.Message);
        Assert.Equal(RumError.None, Ask(place, new Heartbeat(second)).Error);
    }

    [Fact]
    public void A_segment_that_a_silent_program_writes_is_handed_over_when_it_is_asked_for()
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
