using Garnet.server;
using Rum.KeyValue.Devices;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Protects records that are about to be saved and whose keys cannot be locked (<see cref="FlushLocks"/>). The head of
/// the log moves past them at once, so that writers take them for evicted and do not free their objects. Reads of them
/// wait until they are saved, and only then is their memory freed.
/// </summary>
/// <remarks>
/// A writer checks the head after its last wait, and holds the epoch from then until it has freed the old record.
/// </remarks>
internal sealed class EarlyEviction(GarnetDatabase database)
{
    // A thread may hold the epoch while it waits for this one, see ReadCacheHold. Such a thread frees nothing.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly EnginePages _pages = Internals.PagesOf(database.Store.Log);
    private readonly LightEpoch _epoch = Internals.EpochOf(database);
    private readonly HeldReads _reads = Internals.DeviceOf(database).Held;
    private readonly Lock _gate = new();

    // Heads that wait for their records to be saved, in the order of the log: at most one for each flush under way.
    private readonly Queue<long> _heads = [];
    private Task _closing = Task.CompletedTask;

    /// <summary>Whether no memory is about to be freed, so that the engine may end.</summary>
    public bool IsIdle => _closing.IsCompleted;

    /// <summary>On the thread that is about to save the records before an address.</summary>
    public void Evict(long until)
    {
        lock (_gate)
            _heads.Enqueue(until);
        _reads.Hold(_pages.FlushedUntilAddress, until);
        // Nobody else moves the head beyond what is saved, but others may move it up to there.
        for (long head = _pages.HeadAddress; head < until; head = _pages.HeadAddress)
            Interlocked.CompareExchange(ref _pages.HeadAddress, until, head);
        bool wasHeld = _epoch.TrySuspend();
        new LogTail(database.Store.Log, _epoch).OutwaitWriters(Patience);
        if (wasHeld)
            _epoch.Resume();
        _reads.ExemptThisThread();
    }

    /// <summary>Called when the log is saved up to an address. The caller may be what ends reads and writes.</summary>
    public void Saved(long until)
    {
        long head = 0;
        lock (_gate)
        {
            while (_heads.TryPeek(out long first) && first <= until)
                head = _heads.Dequeue();
        }
        if (head == 0)
            return;
        _reads.Release(head);
        // Whoever holds the epoch may have to save other records, which would wait for the caller.
        lock (_gate)
            _closing = _closing.ContinueWith(_ => Close(head), TaskScheduler.Default);
    }

    private void Close(long until)
    {
        _epoch.Resume();
        _epoch.BumpCurrentEpoch(() => Internals.Close(database, until));
        _epoch.Suspend();
    }
}
