using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>When the leader lets a silo join in place of a member.</summary>
public sealed class NameClaimTests : SeatTests
{
    private static readonly Member Original = new(
        default,
        "twin",
        new Incarnation(7),
        "127.0.0.7:1",
        "",
        "",
        "host",
        "",
        "",
        64 << 20,
        false
    );
    private static readonly Member Restarted = Original with { Incarnation = new Incarnation(8) };
    private static readonly Member Moved = Restarted with { Endpoint = "127.0.0.8:1" };

    private readonly Place _leader;
    private readonly SiloId _id;

    public NameClaimTests()
    {
        _leader = Found();
        _id = TryJoin(Original).Silo;
    }

    [Fact]
    public void A_restart_in_place_joins_at_once() => Assert.Equal(0, SecondsToJoin(Restarted));

    [Theory]
    [InlineData(0, 5)]
    [InlineData(6, 0)]
    public void A_dead_silo_is_replaced_five_seconds_after_its_last_heartbeat(int deadFor, int waits)
    {
        _leader.Listens = deadFor > 0;
        Pass(deadFor * Second);
        Assert.Equal(waits, SecondsToJoin(Moved));
    }

    [Theory]
    [InlineData("--name")]
    [InlineData("--self")]
    public void A_silo_that_answers_stays_and_may_then_pause_for_a_minute(string copied)
    {
        Member copy = copied == "--name" ? Moved : Restarted with { Name = "other", HostId = "other" };
        _leader.Listens = true;
        Ask(_leader, new SiloHeartbeat(default, copy.Incarnation, 0));
        for (int i = 0; i < 100; i++, Pass(Second))
        {
            Assert.Equal(RumError.None, Ask(_leader, new SiloHeartbeat(_id, Original.Incarnation, 0)).Error);
            Assert.EndsWith($"give it its own {copied}", TryJoin(copy).Message);
        }
        Assert.Equal(1, _leader.Said("which still answers at 127.0.0.7:1"));
        Assert.InRange(SecondsToJoin(copy) ?? 0, 58, 60);
    }

    [Fact]
    public void A_pause_of_the_leader_does_not_count_against_the_member()
    {
        TryJoin(Moved);
        _leader.Away = true;
        Pass(30 * Second);
        _leader.Away = false;
        Assert.Equal(RumError.Pending, TryJoin(Moved).Error);
    }

    [Fact]
    public void The_silo_of_the_leader_is_never_replaced() =>
        Assert.Null(SecondsToJoin(Moved with { Name = _leader.Name }));

    [Fact]
    public void The_only_voter_rejoins_at_once_from_a_new_address()
    {
        Member self = Moved with { Name = _leader.Name };
        _leader.Restart(self.Endpoint);
        Until(() => _leader.Seat.LeadsHere, "it leads again");
        Assert.Equal(0, SecondsToJoin(self));
    }

    [Fact]
    public void Of_two_that_ask_together_only_the_first_joins()
    {
        Decide(new Leave(_id, Original.Incarnation));
        Assert.True(_leader.Seat.TryAsk(new CommandRequest(default, new Join(Restarted)), static _ => { }));
        Assert.Equal(RumError.Pending, TryJoin(Moved with { Incarnation = new Incarnation(9) }).Error);
        Assert.Equal(RumError.None, Ask(_leader, new SiloHeartbeat(_id, Restarted.Incarnation, 0)).Error);
    }

    private JoinResult TryJoin(Member silo) =>
        (JoinResult)((CommandAnswer)Ask(_leader, new CommandRequest(default, new Join(silo)))).Result;

    private int? SecondsToJoin(Member silo)
    {
        for (int seconds = 0; seconds < 100; seconds++, Pass(Second))
        {
            if (TryJoin(silo).Error == RumError.None)
                return seconds;
        }
        return null;
    }
}
