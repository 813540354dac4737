using System.Collections.Concurrent;
using Garnet.server;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Blocking;

/// <summary>
/// The clients that wait for elements, in the order of their arrival. As in Redis, the client that adds an element
/// serves them before it gets its own reply, and after its transaction or script. The engine's own waiting ignores
/// databases, transactions and WATCH. Any thread.
/// </summary>
internal sealed class Waiters(GarnetEngine engine) : IDisposable
{
    // Held while the engine is asked, so never by a thread that is alone in it. It guards the lines.
    private readonly Lock _serving = new();

    // A key has a line for each database and type.
    private readonly ConcurrentDictionary<byte[], List<Line>> _lines = new(ByteArrayComparer.Instance);
    private readonly Dictionary<Waiter, (byte[] Key, Line Line, LinkedListNode<Waiter> Place)[]> _places = [];

    // Keys that may have got elements, and how many of them have not been served completely.
    private readonly ConcurrentDictionary<byte[], bool> _isReady = new(ByteArrayComparer.Instance);
    private readonly ConcurrentQueue<byte[]> _ready = new();

    // With it, a caller that finds a key marked also finds it in the queue.
    private readonly Lock _signalling = new();
    private int _unserved;
    private volatile int _count;
    private bool _isDisposed;

    /// <summary>How many wait.</summary>
    public int Count => _count;

    /// <summary>Whether a client waits for a key of this name, in any database.</summary>
    public bool Await(ReadOnlySpan<byte> key) => _lines.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key);

    /// <summary>Notes that a key of this name may have got elements, for the next <see cref="Serve"/>.</summary>
    public void Signal(ReadOnlySpan<byte> key)
    {
        if (!_lines.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out byte[]? name, out _))
            return;
        lock (_signalling)
        {
            if (!_isReady.TryAdd(name, true))
                return;
            Interlocked.Increment(ref _unserved);
            _ready.Enqueue(name);
        }
    }

    /// <summary>Hands out the elements of the keys that were signalled.</summary>
    public void Serve()
    {
        if (Volatile.Read(ref _unserved) == 0)
            return;
        lock (_serving)
        {
            while (_ready.TryDequeue(out byte[]? key))
            {
                try
                {
                    _isReady.TryRemove(key, out _);
                    foreach (Line line in _lines.GetValueOrDefault(key)?.ToArray() ?? [])
                        ServeLine(key, line);
                }
                finally
                {
                    Interlocked.Decrement(ref _unserved);
                }
            }
        }
    }

    /// <summary>Waits in line; a timeout of 0 is no limit. False: the waiter got no reply.</summary>
    public bool Wait(Waiter waiter, long timeoutMs)
    {
        lock (_serving)
        {
            if (_isDisposed)
                return false;
            _places[waiter] = [.. waiter.Pop.Keys.Select(key => Join(key, waiter))];
            _count++;
        }
        bool isUnserved;
        try
        {
            // A writer that came since the client last looked has seen no waiter.
            foreach (byte[] key in waiter.Pop.Keys)
                Signal(key);
            Serve();
            waiter.Sleep(timeoutMs);
        }
        finally
        {
            lock (_serving)
                isUnserved = Remove(waiter);
        }
        return !isUnserved;
    }

    /// <summary>Ends the wait of a client with an error, or as its timeout would. False: it does not wait.</summary>
    public bool Unblock(long clientId, string? error)
    {
        lock (_serving)
        {
            if (_places.Keys.FirstOrDefault(one => one.ClientId == clientId) is not { } waiter)
                return false;
            if (error is null)
                waiter.Reply.NullArray();
            else
                waiter.Reply.Error(error);
            Remove(waiter);
            waiter.Wake();
            return true;
        }
    }

    /// <summary>Ends all waits.</summary>
    public void Dispose()
    {
        lock (_serving)
        {
            _isDisposed = true;
            foreach (Waiter waiter in _places.Keys)
                waiter.Wake();
        }
    }

    private void ServeLine(byte[] key, Line line)
    {
        EngineSession session = engine.Borrow(line.Database);
        while (!_isDisposed && line.Waiters.FirstOrDefault(static one => !one.HasHungUp) is { } waiter)
        {
            if (!waiter.Pop.TryTake(session, key, waiter.Reply, hasWaited: true))
                break;
            Remove(waiter);
            waiter.Wake();
            if (waiter.Pop.Destination is { } destination)
                Signal(destination.Key);
        }
        engine.Return(session, line.Database);
    }

    private (byte[], Line, LinkedListNode<Waiter>) Join(byte[] key, Waiter waiter)
    {
        List<Line> lines = _lines.GetOrAdd(key, static _ => []);
        Line? line = lines.Find(one => one.Database == waiter.Database && one.Kind == waiter.Pop.Kind);
        if (line is null)
            lines.Add(line = new Line(waiter.Database, waiter.Pop.Kind, []));
        return (key, line, line.Waiters.AddLast(waiter));
    }

    private bool Remove(Waiter waiter)
    {
        if (!_places.Remove(waiter, out var places))
            return false;
        _count--;
        foreach ((byte[] key, Line line, LinkedListNode<Waiter> place) in places)
        {
            line.Waiters.Remove(place);
            if (line.Waiters.Count == 0 && _lines[key].Remove(line) && _lines[key].Count == 0)
                _lines.TryRemove(key, out _);
        }
        return true;
    }

    private sealed record Line(int Database, ValueKind Kind, LinkedList<Waiter> Waiters);
}
