using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Council;

/// <summary>Silos that share shards or the quorum stop one after the other.</summary>
public sealed class StopPermitTests : SeatTests
{
    private readonly List<Place> _silos = [];

    public StopPermitTests()
    {
        Facts = SiloFacts.OfThisBuild;
        _silos.Add(Found());
        for (int number = 2; number <= 3; number++)
            _silos.Add(Join(_silos[0], number));
        Until(() => Report(_silos[0]).Council.Count(static seat => seat.Role != "candidate") == 3, "three silos vote");
        for (int number = 4; number <= 5; number++)
            _silos.Add(Join(_silos[0], number));
    }

    private Place Leader => _silos.Single(static it => !it.Away && it.Seat.LeadsHere);

    [Fact]
    public void Of_two_silos_that_ask_at_once_one_waits_until_the_copies_are_back()
    {
        SessionId session = Open(Leader, 1);
        for (uint i = 1; i <= 60; i++)
        {
            var allocate = new Allocate(session, i, 4096, 2, default, default);
            Assert.Equal("", ResultOf(Ask(Leader, new CommandRequest(new RequestId(session, 0, i), allocate))).Message);
        }
        var answers = new List<CouncilAnswer>();
        Assert.True(Leader.Seat.TryAsk(Asking(4), answers.Add) && Leader.Seat.TryAsk(Asking(5), answers.Add));
        Until(() => answers.Count == 2, "both are answered");
        Assert.Single(answers, static it => ResultOf(it).Error == RumError.None);
        Assert.Contains("127.0.0.1:4 shares shards with it", Why(5));

        Assert.Equal(RumError.None, Decide(new Leave(new SiloId(4), LifeOf(4))).Error);
        Assert.Contains("have their only copy there", Why(5));
        ClusterView view = Assert.IsType<ViewAnswer>(Ask(Leader, new GetView(0))).View!;
        foreach ((int index, ShardView shard) in view.Shards.Index())
        {
            foreach (Replica copy in shard.Replicas.Where(static it => it.State == ReplicaState.Learning))
                Decide(new CaughtUp(copy.Silo, copy.Incarnation, new ShardId((ushort)index), shard.Epoch));
        }
        Assert.Equal("", Why(5));
    }

    [Fact]
    public void A_permit_outlasts_its_leader_and_expires_if_the_silo_does_not_stop()
    {
        Assert.Equal("", Why(2));
        Assert.Equal("", Why(4));
        _silos[0].Away = true;
        Until(() => _silos.Any(static it => !it.Away && it.Seat.LeadsHere), "another silo leads");
        _silos[0].Away = false;
        Pass(50 * Second);
        Assert.Contains("127.0.0.1:2 is about to stop", Why(3));
        Pass(11 * Second);
        Assert.Equal("", Why(3));
    }

    [Fact]
    public void A_silo_that_is_stopping_or_has_just_left_is_not_relied_on()
    {
        Ask(Leader, new SiloHeartbeat(new SiloId(2), LifeOf(2), 0) { Facts = Facts! with { Stopping = true } });
        Pass(70 * Second);
        Assert.Contains("127.0.0.1:2 is about to stop", Why(3));
        Decide(new Leave(new SiloId(2), LifeOf(2)));
        Assert.Contains("loses its quorum", Why(3));
    }

    [Fact]
    public void Silos_that_share_nothing_stop_together_and_get_no_pages_meanwhile()
    {
        Assert.Equal(("", ""), (Why(4), Why(5)));
        SessionId session = Open(Leader, 1);
        for (uint i = 1; i <= 60; i++)
        {
            var allocate = new Allocate(session, i, 4096, (byte)(1 + (i % 2)), default, default);
            Assert.Equal("", ResultOf(Ask(Leader, new CommandRequest(new RequestId(session, 0, i), allocate))).Message);
        }
        Decide(new Leave(new SiloId(4), LifeOf(4)));
        Decide(new Leave(new SiloId(5), LifeOf(5)));
        Assert.Equal(0, Report(Leader).Shards.Lost);
    }

    [Fact]
    public void An_operator_can_let_the_whole_cluster_stop()
    {
        Assert.Equal(RumError.None, Decide(new PermitAllStops()).Error);
        Assert.All(_silos, silo => Assert.Equal("", Why(silo.Number)));
    }

    private static Incarnation LifeOf(int silo) => new((ulong)silo + 100);

    private static CommandRequest Asking(int silo) =>
        new(default, new PermitStop(new SiloId((ushort)silo), LifeOf(silo)));

    private static Result ResultOf(CouncilAnswer answer) => Assert.IsType<CommandAnswer>(answer).Result;

    private string Why(int silo) => ResultOf(Ask(Leader, Asking(silo))).Message;
}
