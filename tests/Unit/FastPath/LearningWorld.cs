using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Server;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>
/// One silo learns a shard from another while clients read from that one, as much as they get. Each frame that the lead
/// sends takes its time, so that it can have more to do than it does.
/// </summary>
internal sealed unsafe class LearningWorld : IDisposable
{
    public const int Pages = 4096;

    /// <summary>What a frame costs the lead.</summary>
    public const long FrameNs = 10_000;

    /// <summary>What a client asks for at a time that never rests.</summary>
    public const int Outstanding = 64;

    private const int Shards = 4;

    private static readonly SegmentId Segment = new(1);

    private readonly SimulatedNetwork _network;
    private readonly PagePool _held = Pool(),
        _learned = Pool();
    private readonly PageServer _lead,
        _learner;
    private readonly List<PageClient> _clients = [];
    private readonly List<nint> _buffers = [];
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private readonly Random _random = new(1);
    private readonly long _restNs;
    private long _nextNs;

    /// <param name="clients">Clients of the lead.</param>
    /// <param name="restNs">How long they rest between single reads; 0: never, and they ask for as much as they
    /// may.</param>
    /// <param name="defect">What is wrong with the lead.</param>
    /// <param name="link">What the network is like.</param>
    public LearningWorld(
        int clients,
        long restNs = 0,
        ReplicaDefect defect = ReplicaDefect.None,
        LinkSettings? link = null
    )
    {
        _network = new SimulatedNetwork(1, new SimulatedNetworkOptions { Link = link ?? LinkSettings.Perfect });
        _restNs = restNs;
        SimulatedDriver first = _network.CreateEndpoint(),
            second = _network.CreateEndpoint();
        Watch = new CopyWatch(first, new Incarnation(2));
        _lead = new PageServer(new Incarnation(1), _held, [Watch], options: new PageServerOptions { Defect = defect });
        _learner = new PageServer(
            new Incarnation(2),
            _learned,
            [second],
            options: new PageServerOptions { PeerOf = _ => first.Address }
        );
        byte* image = stackalloc byte[Layout.PageSize];
        _held.Fence(Segment, 5, false, out _);
        for (int page = 0; page < Pages; page++)
        {
            new Span<byte>(image, Layout.PageSize).Fill((byte)(page % 255 + 1));
            Assert.Equal(PageStatus.Ok, _held.Write(Segment, page, new PageVersion(5, (ulong)page + 1), image, out _));
        }
        Member[] members =
        [
            .. new[] { 1, 2 }.Select(static i => new Member(
                new SiloId((ushort)i),
                $"silo{i}",
                new Incarnation((ulong)i),
                "",
                "",
                "",
                "",
                "",
                "",
                1 << 30,
                i == 1
            )),
        ];
        var shard = new ShardView(
            1,
            ShardState.Served,
            [
                new Replica(members[0].Id, members[0].Incarnation, ReplicaState.InSync),
                new Replica(members[1].Id, members[1].Incarnation, ReplicaState.Learning),
            ]
        );
        var view = new ClusterView(Guid.Empty, 1, 1, members, [.. Enumerable.Repeat(shard, Shards)], Shards);
        _ = _lead.SetViewAsync(view);
        for (int i = 0; i < clients; i++)
            Connect(view, (ulong)i, first.Address);
        // They are there before there is anything to learn.
        for (int i = 0; i < 100; i++)
            Step();
        _ = _learner.SetViewAsync(view);
        _learner.Poll(_network.NowNs);
    }

    /// <summary>What the lead sends.</summary>
    public CopyWatch Watch { get; }

    /// <summary>Pages that clients have read.</summary>
    public long Read { get; private set; }

    /// <summary>What the lead sends to the learner passes this switch port.</summary>
    public void SetQueue(SimulatedQueue queue) => _network.SetQueue(0, 1, queue);

    /// <summary>Runs until all is learned and equal; returns how long that took.</summary>
    public long Learn(long withinNs)
    {
        long begun = _network.NowNs;
        while (_learner.IsLearning)
        {
            Assert.True(
                _network.NowNs - begun < withinNs,
                $"{_learner.PagesLearned} of {Pages} pages learned within {withinNs / 1_000_000} ms"
            );
            Step();
        }
        for (int page = 0; page < Pages; page++)
        {
            Assert.Equal(PageStatus.Ok, _learned.Read(Segment, page, out byte* image, out PageVersion version));
            Assert.Equal(((byte)(page % 255 + 1), new PageVersion(5, (ulong)page + 1)), (*image, version));
        }
        return _network.NowNs - begun;
    }

    public void Dispose()
    {
        foreach (PageClient client in _clients)
            client.Dispose();
        _lead.Dispose();
        _learner.Dispose();
        _network.Dispose();
        foreach (nint buffer in _buffers)
            NativeMemory.AlignedFree((void*)buffer);
    }

    private static PagePool Pool() =>
        new(
            new PagePoolOptions
            {
                CapacityBytes = 2L * Pages << Layout.PageShift,
                SegmentsMax = 16,
                ExtentsMax = 16,
            }
        );

    private void Connect(ClusterView view, ulong number, PeerAddress lead)
    {
        SimulatedDriver driver = _network.CreateEndpoint();
        var client = new PageClient(new PageClientOptions { Requests = Outstanding, ClockNs = () => _network.NowNs })
        {
            Session = new SessionId(100 + number),
        };
        client.SetRoutes(
            new ClientRoutes(
                new ShardMap(view),
                [new SiloRoute(new Incarnation(1), driver, lead), new SiloRoute(new Incarnation(2), driver, default)]
            )
        );
        for (int i = 0; i < Outstanding; i++)
        {
            void* buffer = NativeMemory.AlignedAlloc(Layout.PageSize, Layout.PageSize);
            _buffers.Add((nint)buffer);
            client.Lend((byte*)buffer);
        }
        _clients.Add(client);
    }

    private void Step()
    {
        long sent = Watch.Sent;
        _lead.Poll(_network.NowNs);
        _learner.Poll(_network.NowNs);
        bool asks = _network.NowNs >= _nextNs;
        if (asks)
            _nextNs = _network.NowNs + _restNs;
        foreach (PageClient client in _clients)
        {
            int ended = client.Poll(_network.NowNs, _completions);
            Read += ended;
            for (int i = 0; i < ended; i++)
                if (_completions[i].Lent)
                    client.Lend(_completions[i].Image);
            while (
                asks
                && client.TryRead(new SegmentHandle(Segment, 0, default, SegmentFlags.None), _random.Next(Pages), 1, 1)
                && _restNs == 0
            ) { }
            client.Submit();
        }
        _network.AdvanceTo(_network.NowNs + 1_000 + ((Watch.Sent - sent) * FrameNs));
    }
}
