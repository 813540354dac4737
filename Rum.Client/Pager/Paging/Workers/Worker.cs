using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>The tasks and transfers of one worker. A <see cref="WorkerThread"/> steps it, or the simulator.</summary>
/// <param name="wake">Has it stepped.</param>
internal sealed class Worker(IPageChannel channel, Action wake)
{
    private const int TasksMax = 16;

    private readonly WorkQueue<WorkerTask> _tasks = new(TasksMax);

    internal WorkerTransfers Transfers { get; } = new(channel);

    internal int Tasks => _tasks.Count;

    internal void Wake() => wake();

    internal bool TryAdd(WorkerTask task)
    {
        if (_tasks.Room == 0)
            return false;
        task.Begin();
        _tasks.Add(task);
        return true;
    }

    /// <summary>Returns whether anything has advanced.</summary>
    /// <param name="hasEnded">Whether a whole task or transfer has ended.</param>
    internal bool Step(long nowNs, out bool hasEnded)
    {
        bool received = Transfers.Step(nowNs, out hasEnded) > 0;
        if (_tasks.Count == 0 || !_tasks.First.Run())
            return received;
        _tasks.RemoveFirst();
        return hasEnded = true;
    }
}
