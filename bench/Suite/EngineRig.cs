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

    private readonly PageServerThread _threads;
    private readonly PageCompletion[] _completions = new PageCompletion[Run];
    private readonly NativeRegion _images = new(2 * Run * Layout.PageSize);
    private readonly UdpDriver _socket;

    public EngineRig(int engines, ClusterKeys keys)
    {
        _socket = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        EngineLinks? links = engines > 1 ? new(engines) : null;
        IDriver[] sockets = links is null ? [_socket] : links.Steer([_socket, .. _socket.Share(engines)]);
        var sealing = new SealedDriverOptions { Answers = true, Woken = () => Server?.WakeUp() };
        Server = new PageServer(
            new Incarnation(0x1000),
            new PagePool(new PagePoolOptions { CapacityBytes = 256 << 20, Engines = engines }),
            [new SealedDriver(sockets[0], keys, sealing)],
            options: new() { Links = links, DriversOf = engine => [new SealedDriver(sockets[engine], keys, sealing)] }
        );
        _threads = new PageServerThread(Server, static defect => Environment.FailFast(defect.Message, defect));
        var member = new Member(new SiloId(1), "silo", Server.Incarnation, "", "", "", "", "", "", 1 << 30, true);
        ShardView shard = new(1, ShardState.Served, [new Replica(member.Id, Server.Incarnation, ReplicaState.InSync)]);
        View = new ClusterView(Guid.Empty, 1, 1, [member], [.. Enumerable.Repeat(shard, Shards)], Shards);
        Server.SetViewAsync(View).Wait();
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
    public bool ReadAll(long first)
    {
        for (int shard = 0; shard < Shards; shard++)
            Invariant.Check(Client.TryRead(SegmentOf(shard), first, Run, (ulong)shard + 1));
        return Finish(static end =>
            end.Image != null && !new Span<byte>(end.Image, Layout.PageSize).ContainsAnyExcept((byte)end.Cookie)
        );
    }

    public void Dispose()
    {
        Client.Dispose();
        _threads.Dispose();
        _images.Dispose();
    }

    private bool Finish(Func<PageCompletion, bool> isRight)
    {
        bool right = true;
        Client.Submit();
        for (long begun = Stopwatch.GetTimestamp(); Client.Outstanding > 0; Thread.Yield())
        {
            if (Stopwatch.GetElapsedTime(begun) > Patience)
                throw new TimeoutException($"{Client.Outstanding} page requests have not ended");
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
