using System.Diagnostics;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Keeps writers off the keys whose objects are being saved. Garnet 2.2.13 lets them free such an object, and ends the
/// process when it then finds none, or another's.
/// </summary>
/// <remarks>
/// A key that a writer has already is waited for briefly, and then saved without the lock: the writer may be this very
/// thread, or wait for the flush. <see cref="FreedValues"/> sees to what is saved then.
/// </remarks>
internal sealed class FlushLocks
{
    // For all keys of a flush together.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(20);

    private readonly GarnetDatabase _database;
    private readonly IndexBuckets _index;
    private readonly Func<long, LogRecord> _recordAt;
    private readonly Lock _gate = new();

    // In the order of the log.
    private readonly Queue<(long Address, long Bucket)> _held = [];

    private FlushLocks(GarnetDatabase database) =>
        (_database, _index, _recordAt) = (
            database,
            new(database),
            Internals.RecordsOf(Internals.AllocatorOf(database))
        );

    /// <summary>After a database is recovered, and before anything is written to it.</summary>
    public static FlushLocks Watch(GarnetDatabase database)
    {
        var locks = new FlushLocks(database);
        // Records are written when their objects have been gone through.
        Internals.DeviceOf(database).BeforeWrite += (offset, _, length) => locks.UnlockBefore(offset + length);
        // Those before the log's beginning are never written.
        Action<CommitInfo> saved = flush => locks.UnlockBefore(flush.UntilAddress);
        Internals.Set(Internals.AllocatorOf(database), "FlushCallback", saved);
        return locks;
    }

    /// <summary>The engine is about to save these records, on the calling thread.</summary>
    public void LockRecords(long from, long until)
    {
        var log = _database.Store.Log;
        if (log.HeapSizeBytes == 0)
            return;
        // A checkpoint keeps its own records from being freed, and may be saving them for seconds.
        bool isCheckpoint = _database.StateMachineDriver.SystemState.Phase is Phase.IN_PROGRESS or Phase.WAIT_FLUSH;
        long begun = Stopwatch.GetTimestamp(),
            address = Math.Max(from, log.BeginAddress);
        while ((address = Math.Max(address, (address & -log.PageSizeBytes) + PageHeader.Size)) < until)
        {
            LogRecord record = _recordAt(address);
            if (
                record.Info.Valid
                && record.DataHeader.RecordHasObjects
                && (record.Info.IsInNewVersion || !isCheckpoint)
            )
                Lock(address, _index.Of(record.Key), begun);
            address += record.AllocatedSize;
        }
    }

    private void Lock(long address, long bucket, long begun)
    {
        for (SpinWait spin = default; !_index.TryLock(bucket); spin.SpinOnce())
        {
            if (Stopwatch.GetElapsedTime(begun) > Patience)
                return;
        }
        lock (_gate)
            _held.Enqueue((address, bucket));
    }

    private void UnlockBefore(long address)
    {
        lock (_gate)
        {
            while (_held.TryPeek(out (long Address, long Bucket) first) && first.Address < address)
                _index.Unlock(_held.Dequeue().Bucket);
        }
    }
}
