using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Server;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>
/// Frames that go through another silo than the one that they are for. End point 0 is the client, silo i is end point i
/// + 1.
/// </summary>
public sealed unsafe class RelayTests
{
    private const long Ms = 1_000_000;

    private static readonly PageServerOptions Options = new()
    {
        PeerOf = static member => SimulatedNetwork.AddressOf(member.Id.Value),
    };

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_silo_behind_a_cut_link_is_reached_through_another_one(bool there, bool back)
    {
        using var cluster = new Cluster(3, server: Options);
        SegmentHandle segment = Cluster.Handle(3, 5);
        Assert.Equal(PageStatus.Ok, cluster.Write(segment, 0, 7));
        if (there)
            cluster.Network.Block(0, 1);
        if (back)
            cluster.Network.Block(1, 0);
        long since = cluster.Network.NowNs;
        Assert.Equal(PageStatus.Ok, cluster.Write(segment, 1, 8));
        Assert.Equal((PageStatus.Ok, 7), cluster.Read(segment, 0));
        Assert.InRange(cluster.Network.NowNs - since, 0, 150 * Ms);
        Assert.Equal((1, 1), (cluster.Client.Counters.Relays, cluster.Client.Counters.SilosRelayed));
        Assert.Equal(2, cluster.Server.Counters.PagesWritten);
        Assert.InRange(cluster.Servers.Sum(static server => server.Counters.AnswersRelayed), 2, 100);
        cluster.Network.Unblock(0, 1);
        cluster.Network.Unblock(1, 0);
        for (long end = cluster.Network.NowNs + (300 * Ms); cluster.Client.Counters.SilosRelayed > 0; )
        {
            Assert.True(cluster.Network.NowNs < end, "the direct way isn't taken again");
            cluster.Read(segment, 0);
        }
        long relayed = cluster.Client.Counters.Relayed;
        Assert.Equal((PageStatus.Ok, 8), cluster.Read(segment, 1));
        Assert.Equal(relayed, cluster.Client.Counters.Relayed);
    }

    [Fact]
    public void Without_relays_it_is_waited_for()
    {
        using var cluster = new Cluster(3, client: new PageClientOptions { RelayAfter = 0 }, server: Options);
        cluster.Network.Block(0, 1);
        Assert.True(cluster.Client.TryWrite(Cluster.Handle(3, 5), 1, null, 1));
        bool ended = false;
        for (long end = cluster.Network.NowNs + (10_000 * Ms); cluster.Network.NowNs < end; )
            cluster.Step(each: _ => ended = true);
        Assert.False(ended);
        cluster.Network.Unblock(0, 1);
        cluster.Until(() => ended, "the write ends when the link is back", each: _ => ended = true);
        Assert.Equal(0, cluster.Client.Counters.Relayed);
    }

    [Fact]
    public void A_relay_that_reaches_nobody_is_left_for_the_next()
    {
        for (int relay = 2; relay <= 4; relay++)
        {
            using var cluster = new Cluster(4, server: Options);
            cluster.Network.Block(0, 1);
            // Two of the three others can't reach it either.
            for (int other = 2; other <= 4; other++)
                if (other != relay)
                    cluster.Network.Block(other, 1);
            Assert.Equal(PageStatus.Ok, cluster.Write(Cluster.Handle(4, 5), 1, 8));
            Assert.Equal(2, cluster.Servers[relay - 1].Counters.RequestsRelayed);
        }
    }

    [Fact]
    public void For_a_dead_silo_nobody_answers_and_little_is_sent()
    {
        using var cluster = new Cluster(3, server: Options);
        SegmentHandle segment = Cluster.Handle(3, 5);
        Assert.Equal(PageStatus.Ok, cluster.Write(segment, 0, 7));
        for (int other = 0; other < 4; other++)
            cluster.Network.Block(other, 1);
        Assert.True(cluster.Client.TryWrite(segment, 1, null, 1));
        for (long end = cluster.Network.NowNs + (10_000 * Ms); cluster.Network.NowNs < end; )
            cluster.Step(each: _ => Assert.Fail("a dead silo answered"));
        // Once a second at last, and directly four times a second at most.
        Assert.InRange(cluster.Client.Counters.Resends, 10, 25);
        Assert.Equal(0, cluster.Servers.Sum(static server => server.Counters.AnswersRelayed));
    }

    [Fact]
    public void A_relay_that_leaves_the_cluster_is_replaced()
    {
        using var cluster = new Cluster(3, server: Options);
        SegmentHandle segment = Cluster.Handle(3, 5);
        cluster.Network.Block(0, 1);
        Assert.Equal(PageStatus.Ok, cluster.Write(segment, 1, 8));
        int relay = cluster.Servers[1].Counters.RequestsRelayed > 0 ? 1 : 2;
        ClusterView view = cluster.View(2, owner: i => i % 3 == relay ? 0 : i % 3);
        cluster.Client.SetRoutes(
            new ClientRoutes(
                new ShardMap(view),
                [
                    .. cluster
                        .Servers.Select(
                            (s, i) => new SiloRoute(s.Incarnation, cluster.ClientDriver, cluster.Drivers[i].Address)
                        )
                        .Where((_, i) => i != relay),
                ]
            )
        );
        long since = cluster.Network.NowNs;
        Assert.Equal(PageStatus.Ok, cluster.Write(segment, 2, 9));
        Assert.InRange(cluster.Network.NowNs - since, 0, 5 * Ms);
        cluster.Client.CheckInvariants();
    }

    [Fact]
    public void Pages_are_cut_where_the_way_on_takes_shorter_frames()
    {
        // The client's end of the network takes a third of a page; silos send whole ones to each other.
        using var network = new SimulatedNetwork(1);
        SimulatedDriver[] ends = [.. Enumerable.Range(0, 4).Select(_ => network.CreateEndpoint())];
        PageServer Silo(ulong life, params IDriver[] drivers) =>
            new(
                new Incarnation(life),
                new PagePool(
                    new PagePoolOptions
                    {
                        CapacityBytes = 4 << 20,
                        SegmentsMax = 16,
                        ExtentsMax = 16,
                    }
                ),
                drivers,
                null,
                Options
            );
        using PageServer holder = Silo(1, ends[1]),
            relay = Silo(2, ends[2], new NarrowDriver(ends[3]));
        Member[] members =
        [
            .. new[] { holder, relay }.Select(
                (s, i) =>
                    new Member(
                        new SiloId((ushort)(i + 1)),
                        $"{i}",
                        s.Incarnation,
                        "",
                        "",
                        "",
                        "",
                        "",
                        "",
                        1 << 30,
                        false
                    )
            ),
        ];
        var view = new ClusterView(
            Guid.Empty,
            3,
            1,
            members,
            [
                new ShardView(
                    1,
                    ShardState.Served,
                    [new Replica(members[0].Id, holder.Incarnation, ReplicaState.InSync)]
                ),
            ],
            1
        );
        foreach (PageServer server in new[] { holder, relay })
            _ = server.SetViewAsync(view);
        using var client = new PageClient(new PageClientOptions { ClockNs = () => network.NowNs })
        {
            Session = new SessionId(7),
        };
        var driver = new NarrowDriver(ends[0]);
        client.SetRoutes(
            new ClientRoutes(
                new ShardMap(view),
                [
                    new SiloRoute(holder.Incarnation, driver, ends[1].Address),
                    new SiloRoute(relay.Incarnation, driver, ends[3].Address),
                ]
            )
        );
        network.Block(0, 1);
        // A part of each page is lost, so that parts are asked for.
        network.SetLink(3, 0, new LinkSettings { Loss = 0.2 });
        network.SetLink(0, 3, new LinkSettings { Loss = 0.2 });
        network.SetLink(2, 1, new LinkSettings { Loss = 0.2 });
        var segment = new SegmentHandle(new SegmentId(5), 9, default, SegmentFlags.None);
        byte* image = stackalloc byte[Layout.PageSize];
        var completions = new PageCompletion[4];
        for (int round = 0; round < 100; round++)
        {
            new Span<byte>(image, Layout.PageSize).Fill((byte)(round + 1));
            image[4095] = 0xEE;
            foreach (bool write in new[] { true, false })
            {
                Assert.True(
                    write ? client.TryWrite(segment, round % 7, image, 1) : client.TryRead(segment, round % 7, 1, 1)
                );
                client.Submit();
                for (long begun = network.NowNs, end = begun + (20_000 * Ms); ; )
                {
                    Assert.True(network.NowNs < end, $"round {round}, {(write ? "write" : "read")}: nothing ended");
                    holder.Poll(network.NowNs);
                    relay.Poll(network.NowNs);
                    int count = client.Poll(network.NowNs, completions);
                    if (count > 0)
                    {
                        Assert.Equal(PageStatus.Ok, completions[0].Status);
                        if (!write)
                            Assert.True(
                                new Span<byte>(image, Layout.PageSize).SequenceEqual(
                                    new Span<byte>(completions[0].Image, Layout.PageSize)
                                )
                            );
                        break;
                    }
                    // After the first millisecond, nearly all of the time is spent waiting for a resend.
                    network.AdvanceTo(network.NowNs + (network.NowNs - begun < Ms ? 5_000 : 200_000));
                }
            }
        }
        Assert.True(relay.Counters.AnswersRelayed >= 200, $"{relay.Counters.AnswersRelayed}");
    }

    [Theory]
    [InlineData("passed on once already")]
    [InlineData("for a silo that isn't there")]
    [InlineData("too many pages")]
    [InlineData("a command")]
    [InlineData("an answer to nobody")]
    public void What_is_not_to_be_passed_on_is_dropped(string what)
    {
        using var cluster = new Cluster(3, server: Options);
        cluster.Step();
        FrameHeader frame;
        FrameCodec.Start(
            &frame,
            what == "a command" ? FrameType.Hello
                : what == "an answer to nobody" ? FrameType.WriteAnswer
                : FrameType.Read
        );
        frame.Flags =
            what is "passed on once already" ? FrameFlags.Relay | FrameFlags.Relayed
            : what == "an answer to nobody" ? FrameFlags.Relayed
            : FrameFlags.Relay;
        frame.Incarnation = what == "for a silo that isn't there" ? 0x999ul : 0x1000;
        frame.Generation = Cluster.FrameGeneration;
        frame.Epoch = 1;
        frame.Session = 5;
        frame.Segment = 3;
        frame.Count = what == "too many pages" ? (ushort)65 : (ushort)1;
        FrameCodec.Seal(&frame, null, checksummed: true);
        long sent = cluster.Drivers[1].Counters.FramesSent,
            heard = cluster.Drivers[0].Counters.FramesReceived;
        cluster.Network.Inject(0, 2, new ReadOnlySpan<byte>(&frame, FrameHeader.Size));
        for (int i = 0; i < 100; i++)
            cluster.Step();
        Assert.Equal(heard, cluster.Drivers[0].Counters.FramesReceived);
        // What was passed on once is refused to whoever sent it, as any frame for another silo.
        Assert.Equal(what == "passed on once already" ? sent + 1 : sent, cluster.Drivers[1].Counters.FramesSent);
        Assert.Equal(what == "passed on once already" ? 0 : 1, cluster.Servers[1].Counters.RelaysDropped);
    }

    [Fact]
    public void A_flood_to_be_passed_on_is_cut_down()
    {
        using var cluster = new Cluster(3, server: Options with { RelayedPagesPerMs = 8 });
        cluster.Step();
        FrameHeader frame;
        FrameCodec.Start(&frame, FrameType.Read);
        frame.Flags = FrameFlags.Relay;
        frame.Incarnation = 0x1000;
        frame.Count = 4;
        FrameCodec.Seal(&frame, null, checksummed: true);
        long begun = cluster.Network.NowNs;
        for (int i = 0; i < 2000; i++)
        {
            cluster.Network.Inject(0, 2, new ReadOnlySpan<byte>(&frame, FrameHeader.Size));
            if (i % 4 == 0)
                cluster.Step();
        }
        long ms = 1 + ((cluster.Network.NowNs - begun) / Ms);
        Assert.InRange(cluster.Servers[1].Counters.RequestsRelayed * 4, 8, (ms + 4) * 8);
        Assert.True(cluster.Servers[1].Counters.RelaysDropped > 500);
    }

    /// <summary>An end that sends a third of a page at most.</summary>
    private sealed class NarrowDriver(IDriver inner) : IDriver
    {
        public DriverTraits Traits { get; } = inner.Traits with { MaxPayload = 1400 };

        public int WaitDescriptor => inner.WaitDescriptor;

        public DriverCounters Counters => inner.Counters;

        public int Send(ReadOnlySpan<TxFrame> frames) => inner.Send(frames);

        public int Receive(Span<RxFrame> frames) => inner.Receive(frames);

        public void Release() => inner.Release();

        public bool PrepareWait() => inner.PrepareWait();

        public void FinishWait() => inner.FinishWait();

        public void Dispose() => inner.Dispose();
    }
}
