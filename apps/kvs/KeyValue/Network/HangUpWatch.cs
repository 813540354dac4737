using System.Net.Sockets;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.KeyValue.Network;

/// <summary>
/// Notices when a client disconnects while its command blocks, and nobody reads from its socket. Any thread.
/// </summary>
internal sealed unsafe class HangUpWatch : IDisposable
{
    private const int EventsMax = 64;

    private readonly FileDescriptor _epoll = new(
        Polling.epoll_create1(Polling.EPOLL_CLOEXEC),
        nameof(Polling.epoll_create1)
    );
    private readonly WakeEvent _end = new();
    private readonly Dictionary<ulong, Action> _watched = [];
    private readonly Thread _thread;
    private ulong _lastId;
    private volatile bool _ends;

    public HangUpWatch()
    {
        Control(Polling.EPOLL_CTL_ADD, _end.Descriptor, Polling.EPOLLIN, 0);
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-hang-ups" };
        _thread.Start();
    }

    /// <summary>
    /// Watches a socket until the result is disposed. After a disconnect <paramref name="cancel"/> is called.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public Watched Watch(Socket socket, Action cancel)
    {
        // Keeps the descriptor's number from being reused.
        bool isHeld = false;
        SafeSocketHandle handle = socket.SafeHandle;
        handle.DangerousAddRef(ref isHeld);
        lock (_watched)
        {
            _watched[++_lastId] = cancel;
            Control(
                Polling.EPOLL_CTL_ADD,
                (int)handle.DangerousGetHandle(),
                Polling.EPOLLRDHUP | Polling.EPOLLET,
                _lastId
            );
            return new Watched(this, handle, _lastId);
        }
    }

    /// <summary>Whether the client of a socket that is watched has disconnected by now.</summary>
    public static bool HasHungUp(Socket socket)
    {
        var wanted = new pollfd
        {
            fd = (int)socket.SafeHandle.DangerousGetHandle(),
            events = (short)Polling.EPOLLRDHUP,
        };
        return Polling.poll(&wanted, 1, 0) > 0;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _ends = true;
        _end.Set();
        _thread.Join();
        lock (_watched)
            _epoll.Dispose();
        _end.Dispose();
    }

    private void Run()
    {
        epoll_event* events = stackalloc epoll_event[EventsMax];
        while (!_ends)
        {
            int count = Polling.epoll_wait(_epoll.Value, events, EventsMax, -1);
            // Under the lock, so that no call comes after the end of its watch.
            lock (_watched)
            {
                for (int i = 0; i < count; i++)
                    _watched.GetValueOrDefault(events[i].data)?.Invoke();
            }
        }
    }

    // A failure leaves the command unwatched, which is better than refusing it.
    private void Control(int operation, int descriptor, uint events, ulong data)
    {
        var wanted = new epoll_event { events = events, data = data };
        _ = Polling.epoll_ctl(_epoll.Value, operation, descriptor, &wanted);
    }

    /// <summary>The watch of one socket.</summary>
    public readonly struct Watched(HangUpWatch owner, SafeSocketHandle handle, ulong id) : IDisposable
    {
        /// <inheritdoc/>
        public void Dispose()
        {
            lock (owner._watched)
            {
                owner._watched.Remove(id);
                owner.Control(Polling.EPOLL_CTL_DEL, (int)handle.DangerousGetHandle(), 0, 0);
            }
            handle.DangerousRelease();
        }
    }
}
