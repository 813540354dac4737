using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Cli.Survey;

/// <summary>Measures the UDP path to one silo with single page requests: round trip, packet sizes and loss.</summary>
internal sealed class PathSurvey : IDisposable
{
    private const int RequestsMax = 2_000,
        SizeSamples = 15;
    private const long PhaseNs = 1_000_000_000,
        TimeoutNs = 5_000_000_000,
        StragglersNs = 50_000_000;

    private readonly IPEndPoint _endpoint;
    private readonly IDriver _driver;
    private readonly PageClient _client;
    private readonly TransportProbe _probe;
    private readonly PageCompletion[] _completions = new PageCompletion[8];

    /// <summary>The segment needs one page, which was never written.</summary>
    public PathSurvey(ClusterView view, Member silo, SessionId session, SegmentHandle segment)
    {
        _endpoint = IPEndPoint.Parse(silo.Endpoint);
        _driver = ProcessKeys.Seal(UdpDriver.Toward([_endpoint]));
        _client = new PageClient(new PageClientOptions { Requests = 4, RelayAfter = 0 }) { Session = session };
        _client.SetRoutes(
            new ClientRoutes(new ShardMap(view), [new SiloRoute(silo.Incarnation, _driver, UdpPeer.From(_endpoint))])
        );
        _probe = new TransportProbe(_client, segment, pages: 1, depth: 1) { TimeoutNs = TimeoutNs };
    }

    /// <summary>Adds the path's figures. Throws if the silo does not answer.</summary>
    public SiloFigures AddTo(SiloFigures figures)
    {
        double lossPercent = LossPercent();
        // These also let the client find a smaller MTU.
        Repeat(_probe.Write);
        double roundTripUs = Median.Of(Repeat(_probe.Read)) / 1e3;
        using var route = new Socket(_endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        route.Connect(_endpoint);
        return figures with
        {
            RoundTripUs = roundTripUs,
            RouteMtu = MtuOf(route),
            LinkMbit = SpeedOf(((IPEndPoint)route.LocalEndPoint!).Address),
            PacketBytesOut = PacketBytes(_probe.Write, static all => (all.FramesSent, all.BytesSent)),
            PacketBytesIn = PacketBytes(_probe.Read, static all => (all.FramesReceived, all.BytesReceived)),
            LossPercent = lossPercent,
        };
    }

    public void Dispose()
    {
        _client.Dispose();
        _probe.Dispose();
    }

    private static int MtuOf(Socket route)
    {
        Span<byte> mtu = stackalloc byte[sizeof(int)];
        if (route.AddressFamily == AddressFamily.InterNetworkV6)
            route.GetRawSocketOption(Sockets.IPPROTO_IPV6, Sockets.IPV6_MTU, mtu);
        else
            route.GetRawSocketOption(Sockets.IPPROTO_IP, Sockets.IP_MTU, mtu);
        return BitConverter.ToInt32(mtu);
    }

    // Virtual interfaces report a speed that limits nothing.
    private static int SpeedOf(IPAddress local) =>
        Array.Find(NetworkInterface.GetAllNetworkInterfaces(), nic =>
            nic.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(local))
        )
            is { } found
        && Directory.Exists($"/sys/class/net/{found.Name}/device")
            ? (int)Math.Max(found.Speed / 1_000_000, 0)
            : 0;

    // The median, since a retransmission adds packets.
    private int PacketBytes(Func<int, long[]> request, Func<DriverCounters, (long Packets, long Bytes)> direction)
    {
        // A sealed frame may take several packets.
        IDriver socket = SealedDriver.Unwrap(_driver);
        var sizes = new double[SizeSamples];
        for (int i = 0; i < sizes.Length; i++)
        {
            (long packets, long bytes) = direction(socket.Counters);
            Run(request);
            sizes[i] =
                (double)(direction(socket.Counters).Bytes - bytes) / (direction(socket.Counters).Packets - packets);
        }
        int headers = 8 + (_endpoint.AddressFamily == AddressFamily.InterNetworkV6 ? 40 : 20);
        return (int)Math.Ceiling(Median.Of(sizes)) + headers;
    }

    // A page of zeros is one packet each way, so every packet sent should bring one back.
    private double LossPercent()
    {
        // The handshake is not counted.
        Run(_probe.Read);
        AwaitStragglers();
        DriverCounters before = _driver.Counters;
        Repeat(_probe.Read);
        AwaitStragglers();
        double sent = _driver.Counters.FramesSent - before.FramesSent;
        return Math.Max(100 * (1 - ((_driver.Counters.FramesReceived - before.FramesReceived) / sent)), 0);
    }

    private void AwaitStragglers()
    {
        for (long endNs = MonotonicClock.NowNs + StragglersNs; MonotonicClock.NowNs < endNs; )
            _client.Poll(MonotonicClock.NowNs, _completions);
    }

    /// <summary>The times of requests made one after the other, in nanoseconds.</summary>
    private List<double> Repeat(Func<int, long[]> request)
    {
        var times = new List<double>();
        for (long endNs = MonotonicClock.NowNs + PhaseNs; times.Count < RequestsMax && MonotonicClock.NowNs < endNs; )
            times.Add(Run(request));
        return times;
    }

    private long Run(Func<int, long[]> request)
    {
        try
        {
            return request(1)[0];
        }
        catch (TimeoutException)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"It does not answer page requests within {TimeoutNs / 1_000_000_000} s. Check that this machine can "
                    + $"reach its UDP port {_endpoint.Port}"
            );
        }
        catch (InvalidOperationException e)
        {
            throw new CommandFailedException(ExitCode.Failed, $"{e.Message} See rum status");
        }
    }
}
