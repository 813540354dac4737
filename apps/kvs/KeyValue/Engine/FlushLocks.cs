using System.Diagnostics;
using Garnet.server;
using Microsoft.Extensions.Logging;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Keeps writers off the keys whose objects are being saved. Garnet 2.2.13 lets them free such an object, and ends the
/// process when it then finds none, or another's.
/// </summary>
/// <remarks>
/// A key that a writer has already is waited for only briefly: the writer may be this very thread, or wait for the
/// flush. <see cref="EarlyEviction"/> protects its record instead.
/// </remarks>
internal sealed class FlushLocks
{
    // For all keys of a flush together.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(20);

    private readonly GarnetDatabase _database;
    private readonly IndexBuckets _index;
    private readonly Func<long, LogRecord> _recordAt;
    private readonly EarlyEviction _early;
    private readonly LargeCollections _large;
    private readonly Lock _gate = new();

    // In the order of the log.
    private readonly Queue<(long Address, long Bucket)> _held = [];

    private FlushLocks(GarnetDatabase database, ILogger logger)
    {
        (_database, _index, _recordAt) = (database, new(database), Internals.RecordsOf(database.Store.Log));
        (_early, _large) = (new(database), new(database.Id, logger));
    }

    /// <summary>Whether nothing is left to do in the background.</summary>
    public bool IsIdle => _early.IsIdle;

    /// <summary>After a database is recovered, and before anything is written to it.</summary>
    public static FlushLocks Watch(GarnetDatabase database, ILogger logger)
    {
        var locks = new FlushLocks(database, logger);
        // Records are written when their objects have been gone through.
        Internals.DeviceOf(database).BeforeWrite += (offset, _, length) => locks.UnlockBefore(offset + length);
        // Those before the log's beginning are never written.
        Internals.OnSaved(database, flush =>
        {
            locks.UnlockBefore(flush.UntilAddress);
            locks._early.Saved(database.Store.Log.FlushedUntilAddress);
        });
        return locks;
    }

    /// <summary>The engine is about to save these records, on the calling thread.</summary>
    public void LockRecords(long from, long until)
    {
        var log = _database.Store.Log;
        from = Math.Max(from, log.BeginAddress);
        if (from >= until || !Internals.HasObjects(_database, from, until))
            return;
        // A checkpoint keeps its own records from being freed, and may be saving them for seconds.
        bool isCheckpoint = _database.StateMachineDriver.SystemState.Phase is Phase.IN_PROGRESS or Phase.WAIT_FLUSH;
        long begun = Stopwatch.GetTimestamp(),
            address = from,
            unlockedUntil = 0;
        while ((address = Math.Max(address, (address & -log.PageSizeBytes) + PageHeader.Size)) < until)
        {
            LogRecord record = _recordAt(address);
            long end = address + record.AllocatedSize;
            if (record.Info.Valid && record.DataHeader.RecordHasObjects)
            {
                bool isKept = isCheckpoint && !record.Info.IsInNewVersion;
                if (isKept || TryLock(address, record, begun))
                    _large.Look(record);
                else
                    unlockedUntil = end;
            }
            address = end;
        }
        if (unlockedUntil > 0)
            _early.Evict(unlockedUntil);
    }

    private bool TryLock(long address, LogRecord record, long begun)
    {
        // A long key is itself an object, which may be freed while it is read.
        if (record.DataHeader.KeyIsOverflow)
            return false;
        long bucket = _index.Of(record.Key);
        for (SpinWait spin = default; !_index.TryLock(bucket); spin.SpinOnce())
        {
            if (Stopwatch.GetElapsedTime(begun) > Patience)
                return false;
        }
        lock (_gate)
            _held.Enqueue((address, bucket));
        return true;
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
