using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;
using Rum.Silo.Configuration;

namespace Rum.Silo.Control;

/// <summary>
/// Tells a program that has exited from one that is paused or cut off. Each program holds a TCP connection to one silo,
/// on which nothing is ever sent. Only the kernel closes it in order, when the process is gone. A reset, a timeout or
/// no connection at all proves nothing. Any thread.
/// </summary>
/// <remarks>
/// A connection counts only if it comes from the address of an authenticated <see cref="WatchExit"/> and from the port
/// that it names. So no other client can report a session's exit, and a proxy's connection, which may close for its own
/// reasons, is not accepted.
/// </remarks>
internal sealed partial class ExitListener : IDisposable
{
    /// <summary>From the silo's port to this one.</summary>
    public const int PortOffset = 20;

    private const int AnnouncedMax = 4096,
        ConnectionsMax = 65_536,
        KeepAliveSeconds = 60;

    private const long AnnouncedMs = 10_000;

    private readonly Socket _listener;
    private readonly string _address;
    private readonly Action<SessionId> _exited;
    private readonly Dictionary<PeerAddress, (SessionId Session, long UntilMs)> _announced = [];
    private int _connections;

    /// <param name="settings">Where the silo and its neighbors listen.</param>
    /// <param name="exited">Called once for each process that has exited.</param>
    /// <param name="log">Gets a warning if the port is taken.</param>
    public ExitListener(SiloSettings settings, Action<SessionId> exited, ILogger log)
    {
        (IPEndPoint local, IPEndPoint published) = (settings.Listen, settings.Self);
        _exited = exited;
        _listener = ListeningSockets.For(local);
        // On loopback no firewall needs a known port.
        bool isKnown = !IPAddress.IsLoopback(published.Address) && TryBind(settings, log);
        if (!isKnown)
            _listener.Bind(new IPEndPoint(local.Address, 0));
        _listener.Listen();
        int port = isKnown ? published.Port + PortOffset : ((IPEndPoint)_listener.LocalEndPoint!).Port;
        _address = new IPEndPoint(published.Address, port).ToString();
    }

    /// <summary>Expects a connection, and answers with the address for it.</summary>
    public CouncilAnswer Announce(WatchExit watch, PeerAddress sender)
    {
        PeerAddress source = UdpPeer.From(new IPEndPoint(UdpPeer.ToEndPoint(sender).Address, watch.Port));
        long now = Environment.TickCount64;
        lock (_announced)
        {
            if (_announced.Count >= AnnouncedMax || _announced.ContainsKey(source))
            {
                foreach (PeerAddress late in _announced.Where(it => it.Value.UntilMs < now).Select(static it => it.Key))
                    _announced.Remove(late);
            }
            // Behind NAT, two programs can name the same source.
            bool isTaken = _announced.TryGetValue(source, out var other) && other.Session != watch.Session;
            // Half of the free descriptors are left to clients that cannot do without one.
            long admitted = Math.Min(ConnectionsMax, ResourceLimits.ConnectionsLeft);
            if (isTaken || _announced.Count >= AnnouncedMax || Volatile.Read(ref _connections) >= admitted)
                return new CouncilAnswer(RumError.Unavailable, "this silo cannot watch another program now", 0, 0);
            _announced[source] = (watch.Session, now + AnnouncedMs);
        }
        return new CouncilAnswer(RumError.None, _address, 0, 0);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                _ = WatchAsync(await _listener.AcceptAsync(stop), stop);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // Out of descriptors, or a connection was reset while it waited.
                await Task.Delay(100, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    public void Dispose() => _listener.Dispose();

    private bool TryBind(SiloSettings settings, ILogger log)
    {
        IPEndPoint local = settings.Listen;
        // A silo of this machine may not have started yet. These are the offsets of its other TCP ports.
        if (
            settings.Silos.FirstOrDefault(it =>
                it.Address.Equals(settings.Self.Address)
                && settings.Self.Port + PortOffset - it.Port is 0 or 40 or 60 or 80
            ) is
            { } neighbor
        )
        {
            LogOtherPort(log, local.Port + PortOffset, $"the silo at {neighbor} needs it");
            return false;
        }
        try
        {
            _listener.Bind(new IPEndPoint(local.Address, local.Port + PortOffset));
            return true;
        }
        catch (Exception e) when (e is SocketException or ArgumentOutOfRangeException)
        {
            LogOtherPort(log, local.Port + PortOffset, e.Message);
            return false;
        }
    }

    private async Task WatchAsync(Socket connection, CancellationToken stop)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            if (TakeAnnounced((IPEndPoint)connection.RemoteEndPoint!) is not { } session)
                return;
            // Keeps the connection known to firewalls, and frees it if the program's machine is gone.
            connection.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            connection.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            if (await connection.ReceiveAsync(new byte[1], stop) == 0)
                _exited(session);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // A program that is alive connects again.
        }
        finally
        {
            connection.Dispose();
            Interlocked.Decrement(ref _connections);
        }
    }

    private SessionId? TakeAnnounced(IPEndPoint source)
    {
        lock (_announced)
        {
            return _announced.Remove(UdpPeer.From(source), out var it) && it.UntilMs >= Environment.TickCount64
                ? it.Session
                : null;
        }
    }

    [LoggerMessage(
        31,
        LogLevel.Warning,
        "cannot listen on TCP port {Port}: {Reason}. Another port is used; if a firewall blocks it, the memory of "
            + "killed programs stays allocated for --lease-grace"
    )]
    private static partial void LogOtherPort(ILogger log, int port, string reason);
}
