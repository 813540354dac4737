using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Engines;
using Rum.FastPath.Linux;

namespace Rum.Pager.Paging;

/// <summary>Starts a pager's workers as its load asks for them, and lets them wake it.</summary>
internal sealed class WorkerThreads : IDisposable
{
    private const int StackBytes = 256 << 10;
    private const long CheckEveryNs = 100_000_000;

    // After so long, a job's measurement includes the memory of its newest worker.
    private const long MeasuredNs = 5_000_000;

    private readonly WorkQueue<WorkerThread> _started = new(WorkerCount.Max);
    private readonly List<WorkerThread> _threads = new(WorkerCount.Max);
    private readonly SemaphoreSlim _orders = new(0);
    private readonly Doorbell _bell = new();
    private readonly WorkerPool _pool;
    private readonly WorkerCount _count;
    private readonly Thread _starter;
    private volatile bool _stops;
    private (long Pages, long Ns) _checked;
    private long _startingNs;
    private int _ordered;

    private WorkerThreads(WorkerPool pool, WorkerCount count, Func<IPageChannel> openChannel, Action<string> say)
    {
        (_pool, _count) = (pool, count);
        // Connecting takes long, and a thread that the pager started would inherit its CPU and its scheduling class.
        _starter = new(() => Start(openChannel, say), StackBytes) { IsBackground = true, Name = "rum-starter" };
        _starter.Start();
    }

    /// <summary>Written to when a worker wakes the pager.</summary>
    internal int Descriptor => _bell.Descriptor;

    /// <summary>Null if the pager can have none.</summary>
    internal static WorkerThreads? Open(
        WorkerPool pool,
        WorkerCount count,
        Func<IPageChannel> openChannel,
        Action<string> say
    )
    {
        try
        {
            return count.Most == 0 ? null : new(pool, count, openChannel, say);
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
            _pool.Add(_started.First.Worker);
        }
        return true;
    }

    /// <summary>Before the pager sleeps. False: there is more to do.</summary>
    internal bool PrepareWait() =>
        _bell.PrepareWait() && !_threads.Exists(static thread => thread.Worker.Transfers.HasCompletions);

    /// <summary>After that, for a pager that watches <see cref="Descriptor"/> by level and not by edge.</summary>
    internal void FinishWait() => _bell.FinishWait();

    /// <summary>Called in each step: lets the number of workers follow the load.</summary>
    /// <param name="hasRoom">Whether the memory for one more is free.</param>
    internal void Check(PagerCounts counts, long cachePages, long nowNs, bool hasRoom = true)
    {
        if (nowNs - _checked.Ns >= CheckEveryNs)
        {
            long pages = counts.Fetched + counts.WriteBacks,
                perSecond = (long)(1e9 * (pages - _checked.Pages) / (nowNs - _checked.Ns));
            _checked = (pages, nowNs);
            _pool.Wanted = _count.After(_pool.Wanted, perSecond, cachePages);
        }
        // Each takes over a megabyte at once, so several together would use up a job's reserve.
        if (_ordered > _threads.Count)
            _startingNs = nowNs;
        else if (_ordered < _pool.Wanted && nowNs - _startingNs >= MeasuredNs && hasRoom)
            Order();
    }

    /// <summary>Starts all workers that the user has chosen, without waiting for load.</summary>
    internal void StartChosen()
    {
        for (_pool.Wanted = _count.Chosen ?? 0; _ordered < _pool.Wanted; )
            Order();
    }

    /// <summary>After the pager's last step. No worker touches a frame afterwards.</summary>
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

    private void Order()
    {
        _ordered++;
        _orders.Release();
    }

    private void Start(Func<IPageChannel> openChannel, Action<string> say)
    {
        try
        {
            for (_orders.Wait(); !_stops; _orders.Wait())
            {
                _started.Add(new WorkerThread(openChannel(), _bell));
                _bell.Ring(0, 0);
            }
        }
        // Only the preparation runs on this thread, and the pager does whatever no worker takes.
        catch (Exception failure)
        {
            string why = ResourceLimits.Explain(failure) ?? failure.Message;
            say($"rum: paging may be slower, because another worker cannot be started: {why}");
        }
    }
}
