using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Server;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>
/// Page clients of one session that work on different extents of one segment, as a program's pager engines do. They run
/// in step, so their request slots and counters are equal. Silo 1 holds every shard, and silo 2 can forward to it.
/// </summary>
public sealed unsafe class SharedSessionTests : IDisposable
{
    private const long Ms = 1_000_000;
    private const int Holder = 1,
        Relay = 2,
        Pages = 8;

    private static readonly SegmentHandle Segment = Cluster.Handle(3, 5);

    private readonly List<Engine> _engines = [];
    private readonly List<SimulatedDriver> _drivers = [];
    private Cluster _cluster = null!;

    [Theory]
    [InlineData(false, Layout.PageSize, 0)]
    [InlineData(false, 1400, 0)]
    [InlineData(true, Layout.PageSize, 0)]
    [InlineData(true, 1400, 0)]
    [InlineData(false, 1400, 0.02)]
    [InlineData(true, 1400, 0.02)]
    public void All_clients_make_steady_progress(bool relayed, int payload, double faults)
    {
        var link = new LinkSettings
        {
            Loss = faults,
            Duplication = faults,
            Reordering = faults,
        };
        Start(new SimulatedNetworkOptions { MaxPayload = payload, Link = link }, relayed);
        RunRound(0);
        long resends = Resends(),
            began = _cluster.Network.NowNs;
        for (int round = 1; round <= 40; round++)
            RunRound(round);
        Assert.All(_engines, engine => Assert.Equal(relayed ? 1 : 0, engine.Client.Counters.SilosRelayed));
        Assert.Equal(41 * Pages * _engines.Count, _cluster.Server.Counters.PagesWritten);
        Assert.InRange(_cluster.Network.NowNs - began, 0, (faults == 0 ? 20 : 1000) * Ms);
        if (faults == 0)
            Assert.Equal(resends, Resends());
    }

    [Fact]
    public void A_refusal_that_is_forwarded_fails_only_the_request_that_it_is_for()
    {
        Start(null, relayed: true);
        // The first client's extent is lost. The others do as much, to stay in step.
        foreach (Engine engine in _engines)
        {
            Assert.True(
                engine == _engines[0]
                    ? engine.Client.TryLose(Segment, 0, 0)
                    : engine.Client.TryTrim(Segment, engine.FirstPage, 1, 0)
            );
        }
        Await(1);
        foreach (Engine engine in _engines)
            Assert.True(engine.Client.TryRead(Segment, engine.FirstPage, 1, 0));
        Await(1);
        Assert.Equal(
            [PageStatus.Lost, PageStatus.Zero, PageStatus.Zero],
            _engines.Select(static engine => engine.Done[0].Status)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_clients_together_stay_within_the_credits_of_the_silo(bool relayed)
    {
        Start(null, relayed, credits: 6);
        for (long end = _cluster.Network.NowNs + (400 * Ms); _cluster.Network.NowNs < end; )
        {
            RunRound(0);
            _cluster.Network.AdvanceTo(_cluster.Network.NowNs + (20 * Ms));
        }
        long Sent() => _drivers.Sum(static driver => driver.Counters.FramesSent);
        long before = Sent();
        foreach (Engine engine in _engines)
        {
            for (int i = 0; i < Pages; i++)
                Assert.True(engine.Client.TryRead(Segment, engine.FirstPage + i, 1, 0));
            engine.Client.Submit();
        }
        // Now and then a forwarded request also goes directly.
        Assert.InRange(Sent() - before, 3, relayed ? 9 : 6);
    }

    [Fact]
    public void A_tenant_may_send_the_requests_of_every_client_through_another_silo()
    {
        var tenant = new KeyOwner(9);
        var sessions = new HashSet<ulong>();
        for (int number = 0; number <= byte.MaxValue; number++)
        {
            var routes = new RouteTable(new PageClientOptions(), (byte)number) { Session = tenant.Mark(77) };
            Assert.True(tenant.MaySpeakFor(new SessionId(routes.SessionFor(relayed: true))));
            Assert.True(sessions.Add(routes.SessionFor(relayed: true)));
            Assert.Equal(tenant.Mark(77), routes.SessionFor(relayed: false));
        }
    }

    public void Dispose()
    {
        foreach (Engine engine in _engines)
            engine.Dispose();
        _cluster?.Dispose();
    }

    /// <summary>Two clients share their sequence numbers; the third has its own, like that of the files.</summary>
    private void Start(SimulatedNetworkOptions? network, bool relayed, int credits = 2048)
    {
        var silos = new PageServerOptions
        {
            PeerOf = static member => SimulatedNetwork.AddressOf(member.Id.Value),
            // Virtual time is faster than the rate that a relay allows.
            RelayedPagesPerMs = 10_000,
            CreditsTotal = credits,
            CreditsMin = 1,
        };
        _cluster = new Cluster(2, network: network, server: silos, views: false);
        ClusterView view = _cluster.View(1, owner: static _ => 0);
        _cluster.SetServerView(view);
        var options = new PageClientOptions { ClockNs = () => _cluster.Network.NowNs };
        var sequence = new WriteSequence();
        foreach (
            PageClient client in (PageClient[])
                [
                    new(options, sequence),
                    new(options, sequence),
                    new(options with { FirstClientNumber = WriteSequence.ClientsMax }),
                ]
        )
        {
            SimulatedDriver driver = _cluster.Network.CreateEndpoint();
            _drivers.Add(driver);
            client.Session = new SessionId(77);
            client.SetRoutes(
                new ClientRoutes(
                    new ShardMap(view),
                    [
                        .. _cluster.Servers.Select(
                            (s, i) => new SiloRoute(s.Incarnation, driver, _cluster.Drivers[i].Address)
                        ),
                    ]
                )
            );
            if (relayed)
                _cluster.Network.Block(Relay + 1 + _engines.Count, Holder);
            _engines.Add(new Engine(client, (long)_engines.Count * Layout.PagesPerExtent));
        }
    }

    /// <summary>Each client writes its pages, and reads them back.</summary>
    private void RunRound(int round)
    {
        byte FillOf(Engine engine, long page) => (byte)(1 + round + page + (64 * _engines.IndexOf(engine)));
        for (int i = 0; i < Pages; i++)
        {
            foreach (Engine engine in _engines)
            {
                new Span<byte>(engine.Image(i), Layout.PageSize).Fill(FillOf(engine, i));
                Assert.True(engine.Client.TryWrite(Segment, engine.FirstPage + i, engine.Image(i), 0));
                // So that the clients' frames alternate at the silo.
                engine.Client.Submit();
            }
        }
        Await(Pages);
        Assert.All(_engines.SelectMany(static it => it.Done), static it => Assert.Equal(PageStatus.Ok, it.Status));
        foreach (Engine engine in _engines)
            Assert.True(engine.Client.TryRead(Segment, engine.FirstPage, Pages, 0));
        Await(Pages);
        foreach (Engine engine in _engines)
        {
            Assert.Equal(
                Enumerable.Range(0, Pages).Select(i => (engine.FirstPage + i, PageStatus.Ok, (int)FillOf(engine, i))),
                engine.Done.Order()
            );
        }
    }

    private void Await(int completions)
    {
        _engines.ForEach(static engine => engine.Done.Clear());
        SimulatedNetwork network = _cluster.Network;
        for (long end = network.NowNs + (10_000 * Ms); _engines.Exists(it => it.Done.Count < completions); )
        {
            Assert.True(network.NowNs < end, $"completed: {string.Join(", ", _engines.Select(it => it.Done.Count))}");
            _engines.ForEach(engine => engine.Poll(network.NowNs));
            _cluster.Servers.ForEach(server => server.Poll(network.NowNs));
            long next = Math.Min(network.NextArrivalNs, _engines.Min(static it => it.Client.NextDeadlineNs));
            network.AdvanceTo(Math.Clamp(next, network.NowNs + 1_000, network.NowNs + 20_000));
        }
        _engines.ForEach(static engine => engine.Client.CheckInvariants());
    }

    private long Resends() => _engines.Sum(static it => it.Client.Counters.Resends + it.Client.Counters.Probes);

    private sealed class Engine : IDisposable
    {
        private const int Landing = 64;

        private readonly byte* _pages = (byte*)
            NativeMemory.AlignedAlloc((Pages + Landing) * Layout.PageSize, Layout.PageSize);
        private readonly PageCompletion[] _completions = new PageCompletion[64];

        public Engine(PageClient client, long firstPage)
        {
            (Client, FirstPage) = (client, firstPage);
            for (int i = 0; i < Landing; i++)
                client.Lend(Image(Pages + i));
        }

        public PageClient Client { get; }

        public long FirstPage { get; }

        /// <summary>With the byte that the page is filled with; -1 if it has several, or no image.</summary>
        public List<(long Page, PageStatus Status, int Fill)> Done { get; } = [];

        public byte* Image(int index) => _pages + (index * Layout.PageSize);

        public void Poll(long nowNs)
        {
            foreach (PageCompletion done in _completions.AsSpan(0, Client.Poll(nowNs, _completions)))
            {
                var image = new ReadOnlySpan<byte>(done.Image, done.Image == null ? 0 : Layout.PageSize);
                Done.Add((done.Page, done.Status, image.IsEmpty || image.ContainsAnyExcept(image[0]) ? -1 : image[0]));
                if (done.Lent)
                    Client.Lend(done.Image);
            }
        }

        public void Dispose()
        {
            Client.Dispose();
            NativeMemory.AlignedFree(_pages);
        }
    }
}
