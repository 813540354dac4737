using Rum.FastPath.Drivers.Engines;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>Starts a job's workers as its load asks for them, and lets them wake the pager.</summary>
internal sealed class JobWorkers : IDisposable
{
    private const int StackBytes = 256 << 10;

    private readonly WorkQueue<WorkerThread> _started = new(WorkerPool.WorkersMax);
    private readonly List<WorkerThread> _threads = new(WorkerPool.WorkersMax);
    private readonly SemaphoreSlim _orders = new(0);
    private readonly Doorbell _bell = new();
    private readonly JobEngine _engine;
    private readonly WorkerCount _count;
    private readonly Thread _starter;
    private volatile bool _stops;
    private (long Pages, long Ns) _checked;
    private int _ordered;

    private JobWorkers(JobEngine engine, IJobCluster cluster, WorkerCount count, Action<string> say)
    {
        (_engine, _count) = (engine, count);
        // Connecting takes long, and a thread that the pager started would inherit its CPU and its scheduling class.
        _starter = new(() => Start(cluster, say), StackBytes) { IsBackground = true, Name = "rum-starter" };
        _starter.Start();
    }

    /// <summary>Written to when a worker wakes the pager.</summary>
    internal int Descriptor => _bell.Descriptor;

    /// <summary>Null if the job can have none.</summary>
    internal static JobWorkers? Open(JobEngine engine, IJobCluster cluster, WorkerCount count, Action<string> say)
    {
        try
        {
            return count.Most == 0 ? null : new(engine, cluster, count, say);
        }
        catch (OutOfMemoryException) when (count.Chosen is null)
        {
            return null;
        }
    }

    /// <summary>Whether a worker has started or finished something since the last call.</summary>
    internal bool TakeNews()
    {
        if (_bell.Take(0) == 0)
            return false;
        for (; _started.Count > 0; _started.RemoveFirst())
        {
            _threads.Add(_started.First);
            _engine.Add(_started.First.Worker);
        }
        return true;
    }

    /// <summary>Before the pager sleeps. False: there is more to do.</summary>
    internal bool PrepareWait() =>
        _bell.PrepareWait() && !_threads.Exists(static thread => thread.Worker.Transfers is { HasCompletions: true });

    /// <summary>Called now and then.</summary>
    internal void Check(long nowNs)
    {
        PagerCounts counts = _engine.Core.Counts;
        long pages = counts.Fetched + counts.WriteBacks,
            perSecond = (long)(1e9 * (pages - _checked.Pages) / (nowNs - _checked.Ns));
        _checked = (pages, nowNs);
        _engine.Workers.Wanted = _count.After(_engine.Workers.Wanted, perSecond, _engine.Room.Size);
        for (; _ordered < _engine.Workers.Wanted; _ordered++)
            _orders.Release();
    }

    public void Dispose()
    {
        _stops = true;
        _orders.Release();
        _starter.Join();
        TakeNews();
        _threads.ForEach(static thread => thread.Dispose());
        _orders.Dispose();
        _bell.Dispose();
    }

    private void Start(IJobCluster cluster, Action<string> say)
    {
        try
        {
            for (_orders.Wait(); !_stops; _orders.Wait())
            {
                _started.Add(new WorkerThread(cluster.OpenChannel(), _bell));
                _bell.Ring(0, 0);
            }
        }
        catch (Exception failure) when (failure is CallException or IOException or OutOfMemoryException)
        {
            string why =
                failure is OutOfMemoryException
                    ? "the operating system refused a thread (ulimit -u, pids.max)"
                    : failure.Message;
            say($"rum: paging may be slower, because another worker cannot be started: {why}");
        }
    }
}
