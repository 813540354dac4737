using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.Udp;

/// <summary>
/// A second socket at a silo's port, for heartbeats, handshakes and the council's messages. They neither wait behind
/// pages nor are dropped with them. It decides when it is read, so that pages seldom pay for the extra system call.
/// </summary>
internal sealed unsafe class ControlSocket : IDisposable
{
    private const long ReadEveryNs = 100_000;

    private readonly FileDescriptor _epoll = new(
        Polling.epoll_create1(Polling.EPOLL_CLOEXEC),
        nameof(Polling.epoll_create1)
    );
    private long _readNs;
    private bool _wasReadLast,
        _wasWoken;

    public ControlSocket(UdpDriver socket, int pageSocket)
    {
        Socket = socket;
        foreach (int descriptor in (ReadOnlySpan<int>)[pageSocket, socket.WaitDescriptor])
        {
            var wanted = new epoll_event { events = Polling.EPOLLIN };
            ErrnoException.Check(
                Polling.epoll_ctl(_epoll.Value, Polling.EPOLL_CTL_ADD, descriptor, &wanted),
                nameof(Polling.epoll_ctl)
            );
        }
    }

    public UdpDriver Socket { get; }

    /// <summary>Readable while either socket is.</summary>
    public int WaitDescriptor => _epoll.Value;

    /// <summary>The owner has waited, perhaps for this socket. Faults are more urgent, so pages come first.</summary>
    public void Woken() => (_wasReadLast, _wasWoken) = (_wasReadLast || !_wasWoken, true);

    /// <summary>Whether to read it because the owner was woken and has found no page.</summary>
    public bool TakeWakeUp()
    {
        (bool wasWoken, _wasWoken) = (_wasWoken, false);
        return wasWoken;
    }

    /// <summary>Whether to read it before the pages. It never is twice in a row, so it cannot starve them.</summary>
    public bool TakeTurn(long nowNs)
    {
        _wasReadLast = !_wasReadLast && nowNs >= _readNs;
        if (_wasReadLast)
            _readNs = nowNs + ReadEveryNs;
        return _wasReadLast;
    }

    public void Dispose()
    {
        _epoll.Dispose();
        Socket.Dispose();
    }
}
