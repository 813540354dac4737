using System.Collections.Concurrent;
using Rum.Core.Council;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server;

/// <summary>What other threads ask of the data thread: a bounded queue that wakes it.</summary>
internal sealed class ServerMailbox(int queueMax) : IDisposable
{
    private readonly ConcurrentQueue<Action> _operations = new();
    private int _queued;
    private bool _disposed;

    /// <summary>Becomes readable when the mailbox gets something.</summary>
    public WakeEvent Wake { get; } = new();

    public int Count => Volatile.Read(ref _queued);

    /// <summary>Any thread. Throws where the queue is full or closed.</summary>
    public void Post(Action operation)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed), this);
        if (Interlocked.Increment(ref _queued) > queueMax)
        {
            Interlocked.Decrement(ref _queued);
            throw new InvalidOperationException(
                $"{queueMax} operations are waiting for the page server: its data thread is not running."
            );
        }
        _operations.Enqueue(operation);
        Wake.Set();
    }

    /// <summary>Carries out some of what waits, and returns how much.</summary>
    public int Run()
    {
        int done = 0;
        while (done < 64 && _operations.TryDequeue(out Action? operation))
        {
            Interlocked.Decrement(ref _queued);
            operation();
            done++;
        }
        return done;
    }

    /// <summary>Takes nothing more, and carries out what is left, so that nobody waits for ever.</summary>
    public void Close()
    {
        Volatile.Write(ref _disposed, true);
        while (_operations.TryDequeue(out Action? operation))
            operation();
    }

    public void Dispose() => Wake.Dispose();
}
