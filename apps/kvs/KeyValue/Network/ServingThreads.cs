using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;
using Rum.KeyValue.Engine;

namespace Rum.KeyValue.Network;

/// <summary>
/// Serves connections. The thread that learns that something came carries it out itself, so that a command costs a
/// wait, a receive and a send, and wakes nobody. Usually one thread does that. When it is held up, another takes its
/// place: at once where it says so (<see cref="ServingThread.MayBlock"/>), else after some milliseconds. Where more
/// comes than it gets done, others help, as many as there are CPUs.
/// </summary>
internal sealed unsafe class ServingThreads : IDisposable
{
    private const int EventsMax = 64;

    // So many turns, and it is looked for others that have something, too.
    private const int TurnsMax = 16;

    // How often threads are looked after while there is something to do.
    private const int TickMs = 5;

    // Such moments with connections that wait, less those without, before one thread more helps, and one less.
    private const int MoreAt = 8,
        LessAt = -200;

    // Among the ids of connections.
    private const ulong HeldId = ulong.MaxValue;

    // A commit costs as much as many commands, so it waits this long for those that have already arrived.
    private static readonly TimeSpan GatherMax = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30),
        EndMax = TimeSpan.FromSeconds(2);

    private readonly FileDescriptor _epoll = new(
        Polling.epoll_create1(Polling.EPOLL_CLOEXEC),
        nameof(Polling.epoll_create1)
    );
    private readonly WakeEvent _end = new();
    private readonly ConcurrentDictionary<ulong, ClientConnection> _connections = [];

    // Those that one thread has learned of at once and that wait for their turn. No thread sleeps while it has put any
    // there.
    private readonly ConcurrentQueue<ClientConnection> _ready = [];
    private readonly Commits _commits;
    private readonly HeldConnections _held;
    private readonly ManualResetEventSlim _work = new(false, spinCount: 0);
    private readonly Lock _gate = new();

    // Changed under the gate: all threads; those that sleep; how many look for something to do or do it without being
    // held up; how many shall.
    private readonly List<ServingThread> _spare = [];
    private volatile ServingThread[] _all = [];
    private volatile int _looking,
        _wanted = 1;
    private ulong _lastId;
    private volatile bool _ends,
        _isQuiet;

    /// <summary>Begins.</summary>
    public ServingThreads(Commits commits)
    {
        (_commits, _held) = (commits, new HeldConnections(commits, _ready));
        Control(Polling.EPOLL_CTL_ADD, _held.Descriptor, Polling.EPOLLIN | Polling.EPOLLET, HeldId);
        // Without EPOLLET, so that all threads learn of the end.
        Control(Polling.EPOLL_CTL_ADD, _end.Descriptor, Polling.EPOLLIN, 0);
        lock (_gate)
            AddOne();
        new Thread(Watch) { IsBackground = true, Name = "rum-clients-watch" }.Start();
    }

    /// <summary>Whether all threads are held up, because the operating system refused another.</summary>
    public bool IsStarved
    {
        get
        {
            // The count is also zero for a moment while a successor is found.
            lock (_gate)
                return _looking == 0;
        }
    }

    /// <summary>Serves a connection from now on.</summary>
    public void Add(ClientConnection connection)
    {
        connection.Id = Interlocked.Increment(ref _lastId);
        _connections[connection.Id] = connection;
        Control(Polling.EPOLL_CTL_ADD, connection.Descriptor, ClientConnection.Events, connection.Id);
    }

    /// <summary>Forgets it; before its descriptor is closed.</summary>
    public void Remove(ClientConnection connection) => _connections.TryRemove(connection.Id, out _);

    /// <summary>Finds a successor for a thread that is held up.</summary>
    public void Replace()
    {
        lock (_gate)
        {
            _looking--;
            if (_looking < _wanted || HasReady)
                AddOne();
        }
    }

    /// <summary>Has somebody look after a thread that begins to serve.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void NoteWork()
    {
        if (_isQuiet)
            _work.Set();
    }

    /// <summary>
    /// Begins no more turns, and returns when those that had begun are over; not those of threads that are held up.
    /// </summary>
    public void Stop()
    {
        _ends = true;
        _end.Set();
        _work.Set();
        lock (_gate)
        {
            foreach (ServingThread one in _spare)
                one.Wake();
            _spare.Clear();
        }
        WaitUntil(static one => one.IsReplaced);
    }

    /// <summary>Closes all connections, after <see cref="Stop"/> and when nothing holds up threads any more.</summary>
    public void Dispose()
    {
        WaitUntil(static _ => false);
        // One that still runs may use all of it; the process ends soon.
        if (_all.Length > 0)
            return;
        foreach (ClientConnection connection in _connections.Values)
            connection.Close();
        _held.Dispose();
        _epoll.Dispose();
        _end.Dispose();
    }

    // Under the gate.
    private void AddOne()
    {
        if (_ends)
            return;
        _looking++;
        if (_spare.Count > 0)
        {
            _spare[^1].Wake();
            _spare.RemoveAt(_spare.Count - 1);
            return;
        }
        var thread = new ServingThread(this);
        _all = [.. _all, thread];
        if (ResourceLimits.TryStart(new Thread(() => Run(thread)) { IsBackground = true, Name = "rum-clients" }))
            return;
        _all = _all[..^1];
        _looking--;
        if (_all.Length == 0)
            throw new InsufficientMemoryException("No thread can be started.");
    }

    private void Run(ServingThread me)
    {
        epoll_event* events = stackalloc epoll_event[EventsMax];
        long gathersSince = 0;
        me.Begin();
        for (int turns = 0; !_ends; turns++)
        {
            ClientConnection? connection = null;
            if (turns >= TurnsMax || !_ready.TryDequeue(out connection))
            {
                turns = 0;
                _held.Release();
                if (!TryGather(events, ref gathersSince, out connection))
                {
                    gathersSince = 0;
                    if (_held.NeedCommit)
                    {
                        // Its beginning may wait, as a turn may.
                        me.BeginTurn();
                        _commits.Begin();
                        if (!GoesOn(me))
                            break;
                    }
                    connection = Find(events, waits: !HasReady);
                }
            }
            if (connection is null)
                continue;
            me.BeginTurn();
            AfterTurn next = connection.Serve(me.Buffer);
            if (next == AfterTurn.Ready)
                _ready.Enqueue(connection);
            else if (next == AfterTurn.Held)
                _held.Add(connection);
            if (!GoesOn(me))
                break;
        }
        lock (_gate)
            _all = [.. _all.Where(one => one != me)];
        me.Dispose();
    }

    // Whether a commit that is needed waits, because there are more commands that can share it.
    private bool TryGather(epoll_event* events, ref long since, out ClientConnection? connection)
    {
        connection = null;
        if (!_held.NeedCommit)
            return false;
        if (since == 0)
            since = Stopwatch.GetTimestamp();
        else if (Stopwatch.GetElapsedTime(since) > GatherMax)
            return false;
        connection = Find(events, waits: false);
        return connection is not null || HasReady;
    }

    // Ends a turn. False: the thread isn't needed any more.
    private bool GoesOn(ServingThread me)
    {
        if (HasPlace(me.EndTurn()))
            return true;
        _held.Wake();
        return Sleep(me);
    }

    // Whether connections wait that a thread has learned of.
    private bool HasReady => !_ready.IsEmpty;

    // Learns of connections that have something, and returns one of them.
    private ClientConnection? Find(epoll_event* events, bool waits)
    {
        ClientConnection? next = null;
        // Where others look, too, they get their part.
        int count = Polling.epoll_wait(_epoll.Value, events, _wanted > 1 ? 2 : EventsMax, waits ? -1 : 0);
        for (int i = 0; i < count; i++)
        {
            if (events[i].data == HeldId)
                _held.Release();
            if (
                !_connections.TryGetValue(events[i].data, out ClientConnection? connection)
                || !connection.Wants(events[i].events)
            )
                continue;
            if (next is null)
                next = connection;
            else
                _ready.Enqueue(connection);
        }
        return next;
    }

    // Whether a thread goes on after its turn. It does when it has put connections into the queue.
    private bool HasPlace(bool kept)
    {
        if (kept && _looking <= _wanted)
            return true;
        lock (_gate)
        {
            if (!kept)
                _looking++;
            if (_looking <= _wanted || HasReady)
                return true;
            _looking--;
            return false;
        }
    }

    // False: it isn't needed any more.
    private bool Sleep(ServingThread me)
    {
        lock (_gate)
        {
            if (_ends)
                return false;
            _spare.Add(me);
        }
        while (!me.Sleep(Patience))
        {
            lock (_gate)
            {
                if (_spare.Remove(me))
                    return false;
            }
        }
        return true;
    }

    private void Watch()
    {
        int load = 0;
        while (!_ends)
        {
            Thread.Sleep(TickMs);
            if (Look())
            {
                load += HasReady ? 1 : -1;
                if (load is < MoreAt and > LessAt)
                    continue;
                lock (_gate)
                {
                    _wanted = Math.Clamp(_wanted + Math.Sign(load), 1, Environment.ProcessorCount);
                    if (_looking < _wanted)
                        AddOne();
                }
                load = 0;
                continue;
            }
            _work.Reset();
            _isQuiet = true;
            Interlocked.MemoryBarrier();
            // A turn that began before it could see that nobody watches is seen here.
            if (!Look())
                _work.Wait();
            _isQuiet = false;
        }
    }

    // Replaces threads that are held up. False: none did anything since the last time.
    private bool Look()
    {
        bool any = false;
        foreach (ServingThread one in _all)
        {
            (bool worked, bool isHeldUp) = one.Look();
            if (isHeldUp)
                one.Replace();
            any |= worked || isHeldUp;
        }
        return any;
    }

    private void WaitUntil(Func<ServingThread, bool> except)
    {
        long begun = Stopwatch.GetTimestamp();
        while (!_all.All(except) && Stopwatch.GetElapsedTime(begun) < EndMax)
            Thread.Sleep(1);
    }

    private void Control(int operation, int descriptor, uint events, ulong data)
    {
        var wanted = new epoll_event { events = events, data = data };
        ErrnoException.Check(
            Polling.epoll_ctl(_epoll.Value, operation, descriptor, &wanted),
            nameof(Polling.epoll_ctl)
        );
    }
}
