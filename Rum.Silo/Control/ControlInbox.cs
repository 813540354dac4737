using System.Collections.Concurrent;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Passes control requests from the page thread to the thread that handles them. That thread is its own, because the
/// thread pool would wake several workers for each request. Any thread may post.
/// </summary>
internal sealed class ControlInbox(Action<ControlRequest> handle) : IDisposable
{
    private readonly ConcurrentQueue<ControlRequest> _queue = new();

    // Never disposed: the page thread ends later, and may still set it.
    private readonly AutoResetEvent _posted = new(false);
    private Thread? _thread;
    private int _count;
    private volatile bool _isClosed;

    public bool HasThread => _thread is not null;

    public void StartThread()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-control" };
        _thread.Start();
    }

    /// <summary>False if it is full or closed.</summary>
    public bool TryPost(ControlRequest request)
    {
        if (Interlocked.Increment(ref _count) > CouncilLeader.QueueMax || _isClosed)
        {
            Interlocked.Decrement(ref _count);
            return false;
        }
        _queue.Enqueue(request);
        _posted.Set();
        return true;
    }

    /// <summary>Handles what has been posted. One thread.</summary>
    public void Drain()
    {
        while (_queue.TryDequeue(out ControlRequest? request))
        {
            Interlocked.Decrement(ref _count);
            handle(request);
        }
    }

    public void Dispose()
    {
        _isClosed = true;
        _posted.Set();
        _thread?.Join();
    }

    private void Run()
    {
        for (Drain(); !_isClosed; Drain())
            _posted.WaitOne();
    }
}
