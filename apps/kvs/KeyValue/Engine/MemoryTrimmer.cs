using Garnet.server;
using Microsoft.Extensions.Logging;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Keeps a log or a read cache within its memory by evicting its oldest records, in the place of the engine's own task.
/// That of Garnet 2.2.13 walks into records that have their room but no header yet, and cuts the log within one, which
/// ends the process. It also keeps the last 80 or so values, however large.
/// </summary>
/// <remarks>
/// The engine goes on taking it for its own: it wakes it, waits for it, and stops it. Beside it only
/// checkpoints make records read-only ahead of the head, and those while nobody writes: see <see cref="LogTail"/>.
/// </remarks>
internal sealed class MemoryTrimmer
{
    // The last few records stay: a collection that is larger than the memory would be written and read for each change.
    private const int KeptBytes = 256;

    // One part in so many is saved before it has to go.
    private const int SavedAheadPart = 10;

    // The engine wakes nobody for a few records.
    private const int LookEveryMs = 100;

    private readonly EngineLogAccessor _log;
    private readonly ILogger _logger;
    private readonly LightEpoch _epoch;
    private readonly LogTail _tail;
    private readonly Func<long, LogRecord> _recordAt;

    private MemoryTrimmer(EngineLogAccessor log, LightEpoch epoch, ILogger logger)
    {
        (_log, _logger, _epoch, _tail) = (log, logger, epoch, new(log, epoch));
        _recordAt = Internals.RecordsOf(log);
        // The engine's own saving ahead, which SaveAhead replaces.
        Internals.KeepAllMutable(log);
    }

    /// <summary>Once for a database: after its checkpoint is recovered, and before anything is written to it.</summary>
    public static void TakeOver(GarnetDatabase database, ILogger logger)
    {
        // It is started once at most.
        database.SizeTracker.Start(CancellationToken.None);
        LightEpoch epoch = Internals.EpochOf(database);
        new MemoryTrimmer(database.Store.Log, epoch, logger).Start();
        new MemoryTrimmer(database.Store.ReadCache, epoch, logger).Start();
    }

    /// <summary>Has the trimmer of a database's log end, and begin no more writes.</summary>
    public static Task StopAsync(GarnetDatabase database)
    {
        var tracker = database.Store.Log.LogSizeTracker;
        tracker.Stop(wait: false);
        return Internals.TaskOf(tracker) ?? Task.CompletedTask;
    }

    private void Start()
    {
        var tracker = _log.LogSizeTracker;
        tracker.Stop(wait: true);
        Internals.TaskOf(tracker)!.Wait();
        var task = new Task(Run, TaskCreationOptions.LongRunning);
        Internals.Replace(tracker, task);
        task.Start(TaskScheduler.Default);
    }

    private void Run()
    {
        var tracker = _log.LogSizeTracker;
        bool isWoken = false;
        while (true)
        {
            SemaphoreSlim wake = Internals.Rearm(tracker);
            if (!tracker.IsRunning)
                return;
            try
            {
                tracker.RefreshExternalMemorySize();
                if (tracker.IsOverBudget)
                    Trim(
                        tracker.TargetDeltaRange.high - tracker.TargetDeltaRange.low - tracker.RemainingBudget,
                        isWoken
                    );
                SaveAhead();
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                EngineLog.TrimFailed(_logger, e);
            }
            isWoken = wake.Wait(LookEveryMs);
        }
    }

    private void Trim(long bytes, bool isWoken)
    {
        long tail = _tail.BegunUntil(),
            head = _log.HeadAddress;
        // For the kept records alone only a writer wakes it, who gets no new page before they are gone.
        long until = isWoken && head >= tail - KeptBytes ? tail : tail - KeptBytes;
        if (head >= until)
            return;
        _tail.OutwaitWriters();
        while (bytes > 0 && head < until)
        {
            _epoch.Resume();
            try
            {
                // What lies before the head is gone, and nothing goes while the epoch is held.
                head = Math.Min(PassPage(Math.Max(head, _log.HeadAddress), until, ref bytes), tail);
            }
            finally
            {
                _epoch.Suspend();
            }
        }
        _log.ShiftAddresses(head, head, waitForEviction: true);
    }

    private void SaveAhead()
    {
        long head = _log.HeadAddress,
            ahead = (head + ((_log.TailAddress - head) / SavedAheadPart)) & -_log.PageSizeBytes;
        if (ahead > _log.ReadOnlyAddress)
            _log.ShiftReadOnlyAddress(Math.Min(ahead, _tail.BegunUntil()), wait: false);
    }

    // Passes records of one page until they have taken so many bytes, and returns where the next one begins.
    private long PassPage(long address, long until, ref long bytes)
    {
        long page = address & -_log.PageSizeBytes,
            end = page + _log.PageSizeBytes;
        address = _log.HeapSizeBytes == 0 && end <= until ? end : Math.Max(address, page + PageHeader.Size);
        while (bytes > 0 && address < Math.Min(end, until))
        {
            LogRecord record = _recordAt(address);
            address += record.AllocatedSize;
            if (record.Info.Valid)
                bytes -= record.CalculateHeapMemorySize();
        }
        if (address < end)
            return address;
        bytes -= _log.PageSizeBytes;
        return end + PageHeader.Size;
    }
}
