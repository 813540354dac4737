using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Linux;
using Rum.Silo;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>
/// Accepts clients of shared maps while this Orleans silo is active. In an application's silo it does so for the whole
/// life of the grains, which may keep their state here.
/// </summary>
internal sealed partial class MapEndpoint(
    bool servesOwnGrains,
    SiloNode node,
    IGrainFactory grains,
    LocalPartitions local,
    StandbyPartitions standby,
    MapBuffers buffers,
    IClusterMembershipService membership,
    ILogger<MapEndpoint> log
) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private const int ConnectionsPerTenantMax = 1024;

    // A handshake is given up when so many later ones have begun, so unauthenticated peers hold no more sockets.
    private const int HandshakesMax = 256;
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly MapAuthenticator _authenticator = new(node);
    private readonly Queue<CancellationTokenSource> _handshakes = new();
    private readonly Dictionary<string, int> _connections = [];

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(
            nameof(MapEndpoint),
            servesOwnGrains ? ServiceLifecycleStage.AfterRuntimeGrainServices : ServiceLifecycleStage.Active + 1,
            StartAsync,
            StopAsync
        );

    public void Dispose() => _stop.Cancel();

    private Task StartAsync(CancellationToken cancellation)
    {
        if (node.Settings.Orleans.MapEndpoint is { } address)
            _ = Task.Run(() => ListenAsync(address, new MembershipChanges(membership)), CancellationToken.None);
        return Task.CompletedTask;
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        await _stop.CancelAsync();
        await standby.CloseAsync().WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // A port that is in use must not keep the silo from its other work.
    private async Task ListenAsync(IPEndPoint address, MembershipChanges changes)
    {
        for (string logged = ""; !_stop.IsCancellationRequested; )
        {
            try
            {
                using var listener = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
                if (address.Address.Equals(IPAddress.IPv6Any))
                    listener.DualMode = true;
                listener.Bind(address);
                listener.Listen();
                LogListening(address);
                while (true)
                    Admit(await listener.AcceptAsync(_stop.Token), changes);
            }
            catch (SocketException e)
            {
                if (e.Message != logged)
                    LogNotListening(address, logged = e.Message);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Admit(Socket socket, MembershipChanges changes)
    {
        if (ResourceLimits.ConnectionsLeft <= 0)
        {
            LogClosed("the silo is at its limit of open files");
            socket.Dispose();
            return;
        }
        var handshake = new CancellationTokenSource(HandshakeTimeout);
        _handshakes.Enqueue(handshake);
        if (_handshakes.Count > HandshakesMax)
            _handshakes.Dequeue().Cancel();
        _ = Task.Run(() => ServeAsync(socket, changes, handshake.Token));
    }

    private async Task ServeAsync(Socket socket, MembershipChanges changes, CancellationToken handshake)
    {
        using Socket owned = socket;
        string? counted = null;
        try
        {
            socket.NoDelay = true;
            await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
            using CancellationTokenRegistration stops = _stop.Token.Register(socket.Dispose);
            if (await _authenticator.AcceptAsync(tls, handshake) is not { } caller)
                return;
            if (Count(counted = caller.Tenant?.Name ?? "", 1) > ConnectionsPerTenantMax)
                throw new IOException($"its tenant has {ConnectionsPerTenantMax} connections already");
            EndPoint? client = socket.RemoteEndPoint;
            await new MapPeer(
                tls,
                new RequestPoller(socket),
                buffers,
                () => caller.IsAllowedBy(node.Security),
                index => new PartitionCaller(caller.Partition(index), grains, local, standby, changes),
                () => LogStalled(client, caller.Map, MapPeer.StalledSecondsMax)
            ).RunAsync();
        }
        catch (Exception e)
            when (e
                    is IOException
                        or SocketException
                        or AuthenticationException
                        or InvalidDataException
                        or OperationCanceledException
                        or ObjectDisposedException
            )
        {
            LogClosed(e.Message);
        }
        finally
        {
            if (counted is not null)
                Count(counted, -1);
        }
    }

    private int Count(string tenant, int change)
    {
        lock (_connections)
            return _connections[tenant] = _connections.GetValueOrDefault(tenant) + change;
    }

    [LoggerMessage(870, LogLevel.Information, "shared maps are served at {Address}")]
    private partial void LogListening(IPEndPoint address);

    [LoggerMessage(
        871,
        LogLevel.Warning,
        "cannot serve shared maps at {Address}: {Reason}; retrying. --map sets another address, or turns them off"
    )]
    private partial void LogNotListening(IPEndPoint address, string reason);

    [LoggerMessage(872, LogLevel.Debug, "closed a connection of a shared map: {Reason}")]
    private partial void LogClosed(string reason);

    [LoggerMessage(
        873,
        LogLevel.Warning,
        "disconnected client {Client} of map {Map}: its transfer stalled for {Seconds} s while other clients waited "
            + "for buffers. Check that client and its network"
    )]
    private partial void LogStalled(EndPoint? client, string map, int seconds);
}
