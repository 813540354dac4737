using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace Rum.FastPath.Keys;

/// <summary>
/// Computes key agreements off the page thread, on a thread that ends when it has had nothing to do for a while. Its
/// caller bounds the queue.
/// </summary>
internal sealed class HandshakeWorker(HandshakeRandom random, SealedDriverOptions options) : IDisposable
{
    private static readonly TimeSpan IdleFor = TimeSpan.FromSeconds(10);

    private readonly Queue<IncomingHandshake> _waiting = new(); // the lock, too
    private readonly ConcurrentQueue<IncomingHandshake> _done = new();
    private bool _running,
        _disposed;

    public bool HasResults => !_done.IsEmpty;

    public void Post(IncomingHandshake handshake)
    {
        if (!options.AnswersAside)
        {
            handshake.Agree(random);
            _done.Enqueue(handshake);
            return;
        }
        lock (_waiting)
        {
            _waiting.Enqueue(handshake);
            Monitor.Pulse(_waiting);
            if (_running)
                return;
            _running = true;
        }
        if (Linux.ResourceLimits.TryStart(new Thread(Run) { IsBackground = true, Name = "rum-keys" }))
            return;
        // Slower for the pages that wait, but peers still get in.
        lock (_waiting)
        {
            _running = false;
            while (_waiting.TryDequeue(out IncomingHandshake? next))
            {
                next.Agree(random);
                _done.Enqueue(next);
            }
        }
    }

    public bool TryTake([NotNullWhen(true)] out IncomingHandshake? handshake) => _done.TryDequeue(out handshake);

    public void Dispose()
    {
        lock (_waiting)
        {
            _disposed = true;
            Monitor.Pulse(_waiting);
            while (_waiting.TryDequeue(out IncomingHandshake? left) || _done.TryDequeue(out left))
                left.Dispose();
        }
    }

    private void Run()
    {
        while (Next() is { } handshake)
        {
            handshake.Agree(random);
            lock (_waiting)
            {
                if (_disposed)
                {
                    handshake.Dispose();
                    return;
                }
                _done.Enqueue(handshake);
            }
            options.Woken?.Invoke();
        }
    }

    private IncomingHandshake? Next()
    {
        lock (_waiting)
        {
            if (_waiting.Count == 0 && !_disposed)
                Monitor.Wait(_waiting, IdleFor);
            _running = _waiting.TryDequeue(out IncomingHandshake? next);
            return next;
        }
    }
}
