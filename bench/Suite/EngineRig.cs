using System.Diagnostics;
using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Memory;
using Rum.FastPath.Server;

namespace Rum.Bench;

/// <summary>A page server with a thread and a socket for each engine, and one client, over UDP with keys.</summary>
internal sealed unsafe class EngineRig : IDisposable
{
    public const int Shards = 16,
        Run = 64;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly PageServerThread? _threads;
    private readonly PageCompletion[] _completions = new PageCompletion[Run];
    private readonly NativeRegion _images = new(2 * Run * Layout.PageSize);
    private readonly UdpDriver _socket;

    /// <summary>Without threads, the engines run on the caller's while it waits for the client.</summary>
    public EngineRig(int engines, ClusterKeys keys, bool hasThreads = true)
    {
        _socket = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        EngineLinks? links = engines > 1 ? new(engines) : null;
        var sealing = new SealedDriverOptions { Answers = true, Woken = () => Server?.WakeUp() };
        IDriver Seal(IDriver socket, int _) => new SealedDriver(socket, keys, sealing);
        IDriver[] drivers = links?.Steer([_socket, .. _socket.Share(engines)], Seal) ?? [Seal(_socket, 0)];
        Server = new PageServer(
            new Incarnation(0x1000),
            PagePool.ForEngines(new PagePoolOptions { CapacityBytes = 256 << 20, Engines = engines }),
            [drivers[0]],
            options: new() { Links = links, DriversOf = engine => [drivers[engine]] }
        );
        if (hasThreads)
            _threads = new PageServerThread(Server, static defect => Environment.FailFast(defect.Message, defect));
        var member = new Member(new SiloId(1), "silo", Server.Incarnation, "", "", "", "", "", "", 1 << 30, true);
        ShardView shard = new(1, ShardState.Served, [new Replica(member.Id, Server.Incarnation, ReplicaState.InSync)]);
        View = new ClusterView(Guid.Empty, 1, 1, [member], [.. Enumerable.Repeat(shard, Shards)], Shards);
        for (Task set = Server.SetViewAsync(View); !set.IsCompleted; Thread.Yield())
            PollEngines();
        ClientDriver = new SealedDriver(UdpDriver.Toward([Address]), keys);
        Client = new PageClient { Session = new SessionId(1) };
        Client.SetRoutes(
            new ClientRoutes(
                new ShardMap(View),
                [new SiloRoute(Server.Incarnation, ClientDriver, UdpPeer.From(Address))]
            )
        );
        for (int i = 0; i < Run; i++)
            Client.Lend(_images.Start + ((Run + i) * Layout.PageSize));
    }

    public PageServer Server { get; }

    /// <summary>Without threads: the only engine that runs, or null for all.</summary>
    public int? OnlyEngine { get; set; }

    public ClusterView View { get; }

    public PageClient Client { get; }

    public SealedDriver ClientDriver { get; }

    public IPEndPoint Address => _socket.LocalEndPoint;

    /// <summary>What each engine's socket can queue.</summary>
    public int ReceiveBufferBytes => _socket.ReceiveBufferBytes;

    /// <summary>A segment for each shard.</summary>
    public static SegmentHandle SegmentOf(int shard) =>
        new(new SegmentId((ulong)shard + 1), 1, new ShardId((ushort)shard), SegmentFlags.None);

    /// <summary>Fills a run of pages with a byte.</summary>
    public void Write(int shard, long first, byte fill)
    {
        new Span<byte>(_images.Start, Layout.PageSize).Fill(fill);
        for (int page = 0; page < Run; page++)
            Invariant.Check(Client.TryWrite(SegmentOf(shard), first + page, _images.Start, 1));
        Finish(static _ => true);
    }

    /// <summary>Reads one of every shard. False: a page is not filled with its shard's number plus 1.</summary>
    public bool ReadAll(long first) => Read(Enumerable.Range(0, Shards), first);

    /// <summary>The same for some shards.</summary>
    public bool Read(IEnumerable<int> shards, long first)
    {
        foreach (int shard in shards)
            Invariant.Check(Client.TryRead(SegmentOf(shard), first, Run, (ulong)shard + 1));
        return Finish(static end =>
            end.Image != null && !new Span<byte>(end.Image, Layout.PageSize).ContainsAnyExcept((byte)end.Cookie)
        );
    }

    public void Dispose()
    {
        Client.Dispose();
        (_threads ?? (IDisposable)Server).Dispose();
        _images.Dispose();
    }

    private void PollEngines()
    {
        for (int engine = 0; _threads is null && engine < Server.Engines.Count; engine++)
            if ((OnlyEngine ?? engine) == engine)
                Server.Engines[engine].Poll(FastPath.Linux.MonotonicClock.NowNs);
    }

    private bool Finish(Func<PageCompletion, bool> isRight)
    {
        bool right = true;
        Client.Submit();
        for (long begun = Stopwatch.GetTimestamp(); Client.Outstanding > 0; Thread.Yield())
        {
            if (Stopwatch.GetElapsedTime(begun) > Patience)
                throw new TimeoutException($"{Client.Outstanding} page requests have not ended");
            PollEngines();
            foreach (
                PageCompletion end in _completions.AsSpan(
                    0,
                    Client.Poll(FastPath.Linux.MonotonicClock.NowNs, _completions)
                )
            )
            {
                right &= end.Status == PageStatus.Ok && isRight(end);
                if (end.Lent)
                    Client.Lend(end.Image);
            }
        }
        return right;
    }
}
