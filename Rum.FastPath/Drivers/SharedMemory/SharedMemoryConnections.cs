using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.SharedMemory;

/// <summary>
/// A server's connections as they come and go. Accepting, hang-ups and wake-ups meet in one epoll descriptor. A
/// connection's address is its place and its number, so it never names a later client in the same place. One thread.
/// </summary>
internal sealed unsafe class SharedMemoryConnections : IDisposable
{
    private const int EventsMax = 64;
    private const ulong ListenerEvent = ulong.MaxValue;
    private const uint AddressMark = 0x53484D;

    private readonly SharedMemoryListener _listener;
    private readonly SharedMemoryOptions _options;
    private readonly IRingHost? _host;
    private readonly FileDescriptor _epoll;
    private readonly SharedMemoryConnection?[] _places;
    private readonly SharedMemoryConnection[] _active;
    private int _activeCount;
    private ulong _generation;

    /// <summary>What became of clients since the start.</summary>
    public SharedMemoryServerCounters Counters;

    /// <summary>Takes over the listener.</summary>
    public SharedMemoryConnections(SharedMemoryListener listener, SharedMemoryOptions options, IRingHost? host = null)
    {
        (_listener, _options, _host) = (listener, options, host);
        if (!RingLayout.IsLegal(_options.RingEntries))
            throw new ArgumentException(
                $"A ring must have a power of two from {RingLayout.EntriesMin} to "
                    + $"{RingLayout.EntriesMax} entries, not {_options.RingEntries}.",
                nameof(options)
            );
        ArgumentOutOfRangeException.ThrowIfLessThan(_options.ConnectionsMax, 1, nameof(options));
        _places = new SharedMemoryConnection?[_options.ConnectionsMax];
        _active = new SharedMemoryConnection[_options.ConnectionsMax];
        _epoll = new FileDescriptor(Polling.epoll_create1(Polling.EPOLL_CLOEXEC), nameof(Polling.epoll_create1));
        Watch(listener.Descriptor, ListenerEvent);
    }

    /// <summary>See <see cref="SharedMemoryServerDriver.Window"/>.</summary>
    public int Window { get; set; } = -1;

    /// <summary>Valid until <see cref="LookAtSockets"/>.</summary>
    public ReadOnlySpan<SharedMemoryConnection> Active => _active.AsSpan(0, _activeCount);

    public int WaitDescriptor => _epoll.Value;

    public SharedMemoryConnection? Find(PeerAddress peer)
    {
        if (peer.Low >= (ulong)_places.Length)
            return null;
        SharedMemoryConnection? connection = _places[peer.Low];
        return connection is not null && connection.Address == peer && !connection.Broken ? connection : null;
    }

    /// <summary>As <see cref="IDriver.PrepareWait"/>.</summary>
    public bool PrepareWait()
    {
        foreach (SharedMemoryConnection connection in Active)
            connection.In.Announce();
        Interlocked.MemoryBarrier(); // Pairs with the one in RingProducer.Publish.
        bool more = false;
        foreach (SharedMemoryConnection connection in Active)
            more |= connection.Broken || (!connection.Paused && connection.In.HasMore);
        if (more)
            Withdraw();
        return !more;
    }

    /// <summary>Ends <see cref="PrepareWait"/>.</summary>
    public void Withdraw()
    {
        foreach (SharedMemoryConnection connection in Active)
            connection.In.Withdraw();
    }

    /// <summary>Ends a connection whose client wrote an impossible index or length. False: it has ended.</summary>
    public bool Violate(SharedMemoryConnection connection)
    {
        if (connection.Broken)
            return false;
        connection.Broken = true;
        Counters.Violations++;
        return true;
    }

    /// <summary>
    /// Takes in wake-ups, new clients and ends. Only while no received frame is in use, since it unmaps rings.
    /// </summary>
    public void LookAtSockets()
    {
        epoll_event* events = stackalloc epoll_event[EventsMax];
        int count = Polling.epoll_wait(_epoll.Value, events, EventsMax, 0);
        for (int i = 0; i < count; i++)
        {
            if (events[i].data == ListenerEvent)
                AcceptOne();
            else if (events[i].data < (ulong)_places.Length)
                _places[events[i].data]?.Drain();
        }

        for (int i = _activeCount - 1; i >= 0; i--)
            if (_active[i].Broken)
                Close(i);
    }

    public void Dispose()
    {
        while (_activeCount > 0)
            Close(_activeCount - 1);
        _epoll.Dispose();
        _listener.Dispose();
    }

    private void Watch(int descriptor, ulong data)
    {
        var wanted = new epoll_event { events = Polling.EPOLLIN | Polling.EPOLLRDHUP, data = data };
        ErrnoException.Check(
            Polling.epoll_ctl(_epoll.Value, Polling.EPOLL_CTL_ADD, descriptor, &wanted),
            nameof(Polling.epoll_ctl)
        );
    }

    private void AcceptOne()
    {
        int socket = _listener.Accept(out bool refused);
        if (refused)
            Counters.Refused++;
        if (socket < 0)
            return;
        int place = Array.IndexOf(_places, null);
        // A client that is refused uses UDP.
        if (place < 0 || ResourceLimits.ConnectionsLeft <= 0 || _host?.Admits(socket) == false)
        {
            Counters.Refused++;
            _ = Descriptors.close(socket);
            return;
        }

        var address = new PeerAddress(++_generation, (ulong)place, AddressMark);
        SharedMemoryConnection? connection = SharedMemoryConnection.Open(
            socket,
            address,
            _options.RingEntries,
            Window,
            _host
        );
        if (connection is null)
        {
            Counters.Refused++;
            return;
        }

        try
        {
            Watch(socket, (ulong)place);
        }
        catch (ErrnoException)
        {
            connection.Close();
            Counters.Refused++;
            return;
        }

        _places[place] = connection;
        _active[_activeCount++] = connection;
        Counters.Opened++;
        _host?.Opened(connection);
    }

    /// <summary>Closes the connection at a position of the active list; the last one takes that position.</summary>
    private void Close(int position)
    {
        SharedMemoryConnection connection = _active[position];
        // Said explicitly: closing alone wouldn't end the watch while a child between fork and exec has the socket too.
        _ = Polling.epoll_ctl(_epoll.Value, Polling.EPOLL_CTL_DEL, connection.Socket, null);
        connection.Close();
        _places[connection.Address.Low] = null;
        _active[position] = _active[--_activeCount];
        _active[_activeCount] = null!;
        Counters.Closed++;
        _host?.Closed(connection);
    }
}
