using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;

namespace Rum.Pager.Session;

/// <summary>
/// An idle TCP connection to one silo, which the kernel closes when this process exits, however it does. The silos then
/// free its memory after the lease instead of the grace period. One thread at a time.
/// </summary>
/// <param name="announce">
/// Sends <see cref="WatchExit"/> with a local port to a silo. Returns the address to connect to; null for none.
/// </param>
internal sealed unsafe class ExitConnection(Func<PeerAddress, ushort, IPEndPoint?> announce) : IDisposable
{
    private const int SO_LINGER = 13;

    private const long PauseNsMin = 1_000_000_000,
        PauseNsMax = 60_000_000_000;

    // With inline faults the session's descriptors are the program's, which may close them or pass them to a child.
    private readonly Workers? _apart = Workers.Current == Workers.Of(apart: false) ? Workers.Of(apart: true) : null;
    private int _socket = -1;
    private ulong _attempts;
    private long _retryAtNs;
    private long _pauseNs = PauseNsMin;

    /// <summary>Connects if necessary, to another silo after each failure. It does not wait for TCP.</summary>
    public void Keep(ClusterView view, SessionId session, long nowNs)
    {
        if (_socket >= 0 && Run(IsEstablished))
        {
            _pauseNs = PauseNsMin;
            return;
        }
        Close(reset: true);
        if (nowNs < _retryAtNs)
            return;
        (_retryAtNs, _pauseNs) = (nowNs + _pauseNs, Math.Min(2 * _pauseNs, PauseNsMax));
        Member[] silos = [.. view.Members.Where(static it => it.State == MemberState.Up)];
        if (
            silos.Length == 0
            || !IPEndPoint.TryParse(silos[(session.Value + _attempts++) % (ulong)silos.Length].Endpoint, out var silo)
        )
            return;
        PeerAddress peer = UdpPeer.From(silo);
        bool six = !UdpPeer.IsIPv4(peer);
        if (Run(() => Bind(six)) is > 0 and var port && announce(peer, port) is { } address)
            Run(() => Connect(UdpPeer.From(address), six));
        else
            Close(reset: true);
    }

    public void Dispose() => Close(reset: false);

    private T Run<T>(Func<T> work) => _apart is null ? work() : _apart.Run(work);

    private bool IsEstablished()
    {
        var wanted = new pollfd { fd = _socket, events = Polling.POLLIN | Polling.POLLOUT };
        return Polling.poll(&wanted, 1, 0) < 0 || wanted.revents == Polling.POLLOUT;
    }

    // Returns the port; 0 on failure.
    private ushort Bind(bool six)
    {
        _socket = Sockets.socket(
            six ? Sockets.AF_INET6 : Sockets.AF_INET,
            Sockets.SOCK_STREAM | Sockets.SOCK_CLOEXEC | Sockets.SOCK_NONBLOCK,
            0
        );
        byte* name = stackalloc byte[UdpPeer.SocketAddressMax];
        var any = new IPEndPoint(six ? IPAddress.IPv6Any : IPAddress.Any, 0);
        uint length = UdpPeer.WriteSocketAddress(UdpPeer.From(any), six, name);
        return
            _socket >= 0 && Sockets.bind(_socket, name, length) == 0 && Sockets.getsockname(_socket, name, &length) == 0
            ? (ushort)UdpPeer.ToEndPoint(UdpPeer.ReadSocketAddress(name)).Port
            : (ushort)0;
    }

    // The kernel completes it, and the next check finds out whether it did.
    private int Connect(PeerAddress address, bool six)
    {
        byte* name = stackalloc byte[UdpPeer.SocketAddressMax];
        return Sockets.connect(_socket, name, UdpPeer.WriteSocketAddress(address, six, name));
    }

    // An orderly close would tell the silo that this process has exited, so a session that goes on sends a reset.
    private void Close(bool reset)
    {
        if (_socket < 0)
            return;
        Run(() =>
        {
            int* linger = stackalloc int[] { reset ? 1 : 0, 0 };
            _ = Sockets.setsockopt(_socket, Sockets.SOL_SOCKET, SO_LINGER, linger, 2 * sizeof(int));
            return Descriptors.close(_socket);
        });
        _socket = -1;
    }
}
