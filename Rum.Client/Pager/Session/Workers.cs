using System.Runtime.ExceptionServices;
using Rum.FastPath.Linux;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>
/// Threads that do for a program's what uses file descriptors or starts further threads: none of the program's signals
/// come to them, and, <see cref="Of"/> the kind that is apart, they have a table of descriptors of their own
/// (Native/host.c). There are as many as were ever busy at a time. Any thread.
/// </summary>
internal sealed class Workers
{
    // A program that locks all of its memory locks stacks, too.
    private const int StackBytes = 256 << 10;

    private static readonly Workers Apart = new(),
        Among = new();

    [ThreadStatic]
    private static Workers? t_current;

    private readonly object _lock = new();
    private readonly Queue<Job> _jobs = new();
    private int _idle;
    private int _missing;
    private bool _served;

    /// <summary>Those with descriptors of their own, or with the program's.</summary>
    public static Workers Of(bool apart) => apart ? Apart : Among;

    /// <summary>Those that the calling thread is one of; null: it is none.</summary>
    public static Workers? Current => t_current;

    /// <summary>Has it done and waits for it, for <paramref name="patience"/> at most. Throws what it throws.</summary>
    public void Run(Action work, TimeSpan? patience = null)
    {
        if (!Host.IsThere || t_current == this)
        {
            work();
            return;
        }
        var job = new Job(work);
        lock (_lock)
        {
            if (!_served && this == Among && Host.Start(false) != 0)
                throw NoThread();
            _served = true;
            _jobs.Enqueue(job);
            if (_jobs.Count > _idle)
                _missing++;
            Monitor.PulseAll(_lock);
        }
        job.Wait(patience ?? Timeout.InfiniteTimeSpan);
    }

    /// <summary>The same for work with a result.</summary>
    public T Run<T>(Func<T> work)
    {
        T? result = default;
        Run(() =>
        {
            result = work();
        });
        return result!;
    }

    /// <summary>Has it done, and does not wait.</summary>
    public void Post(Action work) => Run(work, TimeSpan.Zero);

    /// <summary>Starts workers as they are needed, for ever: they are like the thread that starts them.</summary>
    public void Serve()
    {
        while (true)
        {
            lock (_lock)
            {
                while (_missing == 0)
                    Monitor.Wait(_lock);
                _missing--;
            }
            if (ResourceLimits.TryStart(new Thread(Work, StackBytes) { IsBackground = true, Name = "rum-worker" }))
                continue;
            // The busy workers may be waiting for this very job, so it cannot wait for them.
            lock (_lock)
            {
                if (_jobs.Count > _idle)
                    _jobs.Dequeue().End(ExceptionDispatchInfo.Capture(NoThread()));
            }
        }
    }

    private static InsufficientMemoryException NoThread() => new("No thread can be started.");

    private void Work()
    {
        t_current = this;
        while (true)
        {
            Job? job;
            lock (_lock)
            {
                _idle++;
                while (!_jobs.TryDequeue(out job))
                    Monitor.Wait(_lock);
                _idle--;
            }
            job.Do();
        }
    }

    private sealed class Job(Action work)
    {
        private ExceptionDispatchInfo? _failure;
        private bool _done;

        public void Do()
        {
            try
            {
                work();
                End(null);
            }
            catch (Exception failure)
            {
                End(ExceptionDispatchInfo.Capture(failure));
            }
        }

        public void End(ExceptionDispatchInfo? failure)
        {
            lock (this)
            {
                (_failure, _done) = (failure, true);
                Monitor.Pulse(this);
            }
        }

        public void Wait(TimeSpan patience)
        {
            lock (this)
            {
                if (!_done)
                    Monitor.Wait(this, patience);
            }
            _failure?.Throw();
        }
    }
}
