using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>The parts that the page client steps, each by itself.</summary>
public sealed unsafe class ClientPartsTests : IDisposable
{
    private const long Ms = 1_000_000;

    private readonly RequestTable _slots = new(4);
    private readonly StrongBox<PageClientCounters> _counts = new();
    private readonly SimulatedNetwork _network = new(1);

    [Fact]
    public void Questions_have_slots_of_their_own()
    {
        for (int i = 0; i < 4; i++)
            Assert.InRange(Take(RequestKind.Write), 0, 3);
        Assert.False(_slots.HasFree);
        Assert.Equal(-1, Take(RequestKind.Read));
        int question = _slots.TakeQuestion(RequestKind.Fence);
        Assert.InRange(question, _slots.Capacity, _slots.QuestionsEnd - 1);
        uint counter = _slots[question]->Counter;
        _slots.Give(question);
        Assert.Equal(4, _slots.Used);
        _slots.Give(2);
        Assert.Equal((3, 2), (_slots.Used, Take(RequestKind.Read)));
        // An answer to the former use of a slot isn't one to the next.
        while (_slots.TakeQuestion(RequestKind.List) != question) { }
        Assert.Equal(counter + 1, _slots[question]->Counter);
    }

    [Fact]
    public void Every_change_has_room_for_a_leg_to_each_of_the_most_replicas()
    {
        for (int i = 0; i < 4; i++)
        {
            int change = Take(RequestKind.Write);
            for (int replica = 0; replica < SiloSet.Max; replica++)
                _slots.AddLeg(change, replica);
        }
        int first = _slots[1]->FirstLeg,
            second = _slots[first]->NextLeg;
        Assert.Equal((1, SiloSet.Max - 1), (_slots[first]->Parent, _slots[first]->Replica));
        _slots.RemoveLeg(second);
        Assert.Equal(SiloSet.Max - 3, _slots[_slots[first]->NextLeg]->Replica);
    }

    [Fact]
    public void Confirmed_is_what_lies_below_the_oldest_change_under_way()
    {
        var changes = new ChangeOrder(_slots, new WriteSequence());
        SegmentHandle other = Cluster.Handle(6, 10);
        int first = Take(RequestKind.Write),
            second = Take(RequestKind.Trim),
            third = _slots.Take(other, RequestKind.Write, 0, 1, 0);
        foreach (int index in new[] { first, second, third })
            changes.Add(index);
        Assert.Equal((1ul, 3ul), (_slots[first]->Sequence, _slots[third]->Sequence));
        changes.Remove(second);
        Assert.Equal((0ul, 2ul), (changes.ConfirmedBy(_slots[third]), changes.ConfirmedOf(other)));
        changes.Remove(first);
        Assert.Equal((2ul, 3ul), (changes.ConfirmedBy(_slots[third]), changes.ConfirmedOf(Segment)));
        changes.Remove(third);
        Assert.Equal(3ul, changes.ConfirmedBy(_slots[third]));
        _slots[third]->Unlevel = true;
        Assert.Equal(0ul, changes.ConfirmedBy(_slots[third]));
    }

    [Fact]
    public void No_client_of_a_writer_confirms_a_change_that_another_has_outstanding_or_gave_up()
    {
        var sequence = new WriteSequence();
        ChangeOrder[] clients = [new(_slots, sequence), new(_slots, sequence), new(_slots, sequence)];
        var outstanding = new List<(ChangeOrder Client, int Index)>();
        var random = new Random(7);
        (ulong last, ulong abandoned) = (0, ulong.MaxValue);
        for (int step = 0; step < 5000; step++)
        {
            ChangeOrder client = clients[random.Next(clients.Length)];
            if (outstanding.Count == 0 || (outstanding.Count < 4 && random.Next(2) == 0))
            {
                int index = Take(RequestKind.Write);
                client.Add(index);
                Assert.Equal(++last, _slots[index]->Sequence);
                Assert.True(client.ConfirmedBy(_slots[index]) <= Acknowledged(index));
                outstanding.Add((client, index));
                continue;
            }
            (ChangeOrder owner, int ended) = outstanding[random.Next(outstanding.Count)];
            if (step > 4900)
            {
                owner.BecomesUnsure(_slots[ended]);
                abandoned = Math.Min(abandoned, _slots[ended]->Sequence);
            }
            owner.Remove(ended);
            outstanding.Remove((owner, ended));
            _slots.Give(ended);
            Assert.True(client.ConfirmedOf(Segment) <= Acknowledged(-1));
            if (outstanding.Count == 0)
                Assert.Equal(Acknowledged(-1), client.ConfirmedOf(Segment));
        }

        ulong Acknowledged(int added)
        {
            ulong mark = Math.Min(added < 0 ? last : last - 1, abandoned - 1);
            foreach ((_, int index) in outstanding)
                mark = Math.Min(mark, _slots[index]->Sequence - 1);
            return mark;
        }
    }

    [Fact]
    public void A_change_that_was_given_up_ends_what_is_confirmed_of_its_token_for_good()
    {
        var changes = new ChangeOrder(_slots, new WriteSequence());
        for (ulong token = 1; token <= 100; token++)
        {
            int index = _slots.Take(Cluster.Handle(5, token), RequestKind.Write, 0, 1, 0);
            changes.Add(index);
            changes.BecomesUnsure(_slots[index]);
            changes.Remove(index);
            _slots.Give(index);
        }
        Assert.Equal(2ul, changes.ConfirmedOf(Cluster.Handle(5, 3)));
        // Of more tokens than are kept apart, the first of the rest bounds all.
        Assert.Equal(64ul, changes.ConfirmedOf(Cluster.Handle(5, 90)));
        Assert.Equal(64ul, changes.ConfirmedOf(Cluster.Handle(5, 200)));
    }

    [Fact]
    public void A_silo_that_answers_nothing_is_reached_through_each_other_one_in_turn()
    {
        var options = new PageClientOptions { RelayAfter = 2 };
        RouteTable routes = Route(options, lives: 3);
        var relays = new Relays(options, routes, _counts);
        relays.FollowRoutes(session: 0, 0);
        ClientPeer silent = routes.Peers[0];
        var ways = new List<ulong>();
        for (int i = 0; i < 5; i++)
        {
            relays.TurnAway(silent, session: 0, i * Ms);
            relays.TurnAway(silent, session: 0, i * Ms);
            silent.TimedOut(seed: 0);
            ways.Add(silent.Relay?.Incarnation.Value ?? 0);
            relays.CheckInvariants();
        }
        Assert.Equal([0, 2, 3, 2, 3], ways);
        Assert.Equal((1, 1L), (relays.Count, _counts.Value.SilosRelayed));
        Assert.False(relays.TriesDirectly(silent, resend: false, 5 * Ms));
        Assert.True(relays.TriesDirectly(silent, resend: true, 5 * Ms));
        relays.HeardDirectly(silent.Port, 3);
        Assert.Equal(1, relays.Count);
        relays.HeardDirectly(silent.Port, 1);
        Assert.Equal((0, null), (relays.Count, silent.Relay));
        routes.End();
    }

    [Fact]
    public void A_request_stays_at_its_silo_while_its_shard_keeps_silo_and_epoch()
    {
        var options = new PageClientOptions();
        RouteTable routes = Route(options, lives: 2);
        RequestSlot* slot = _slots[Take(RequestKind.Write)];
        (slot->Shard, slot->Epoch, slot->Peer) = (1, 1, 1);
        IDriver driver = routes.Ports[0].Driver;
        Assert.Equal(1, new RouteChange(routes, RoutesTo(driver, 2, 1, 2), options).PeerThatStays(slot));
        Assert.Equal(
            0,
            new RouteChange(routes, RoutesTo(driver, 2, 1, 2, reversed: true), options).PeerThatStays(slot)
        );
        Assert.Equal(-1, new RouteChange(routes, RoutesTo(driver, 2, 2, 2), options).PeerThatStays(slot));
        Assert.Equal(-1, new RouteChange(routes, RoutesTo(driver, 2, 1, 1), options).PeerThatStays(slot));
        routes.End();
    }

    [Fact]
    public void A_view_that_seems_old_is_told_once_until_something_new_shows_it()
    {
        int told = 0;
        var routes = new RouteTable(new PageClientOptions { ViewIsStale = () => told++ });
        routes.ReportStale();
        routes.ReportStale();
        Assert.Equal((1, 1L), (told, routes.StaleReports));
        routes.ForgetStaleReport();
        routes.ReportStale();
        Assert.Equal(2, told);
    }

    [Fact]
    public void Places_for_pages_to_be_levelled_come_back()
    {
        using var buffers = new LevelBuffers();
        var taken = new HashSet<nint>();
        while (buffers.TryTake(out byte* buffer))
            Assert.True(taken.Add((nint)buffer));
        Assert.Equal(LevelBuffers.Count, taken.Count);
        buffers.Give(null);
        Assert.False(buffers.TryTake(out _));
        buffers.Give((byte*)taken.Max());
        Assert.True(buffers.TryTake(out byte* again) && (nint)again == taken.Max());
    }

    public void Dispose()
    {
        _slots.Dispose();
        _network.Dispose();
    }

    private static SegmentHandle Segment => Cluster.Handle(5, 9);

    private int Take(RequestKind kind) => _slots.Take(Segment, kind, 0, 1, 0);

    private RouteTable Route(PageClientOptions options, int lives)
    {
        var routes = new RouteTable(options);
        routes.Adopt(new RouteChange(routes, RoutesTo(_network.CreateEndpoint(), 1, 1, lives), options));
        return routes;
    }

    /// <summary>Routes to so many silos over one driver; shard i is at silo i.</summary>
    private static ClientRoutes RoutesTo(IDriver driver, ulong decree, uint epoch, int lives, bool reversed = false)
    {
        Member[] members =
        [
            .. Enumerable
                .Range(1, lives)
                .Select(i => new Member(
                    new SiloId((ushort)i),
                    $"{i}",
                    new((ulong)i),
                    "",
                    "",
                    "",
                    "",
                    "",
                    "",
                    1,
                    false
                )),
        ];
        ShardView[] shards =
        [
            .. members.Select(member => new ShardView(
                epoch,
                ShardState.Served,
                [new Replica(member.Id, member.Incarnation, ReplicaState.InSync)]
            )),
        ];
        SiloRoute[] silos = [.. members.Select(member => new SiloRoute(member.Incarnation, driver, default))];
        if (reversed)
            Array.Reverse(silos);
        return new ClientRoutes(new ShardMap(new ClusterView(Guid.Empty, 1, decree, members, shards, 2)), silos);
    }
}
