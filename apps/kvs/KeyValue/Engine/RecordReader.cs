using System.IO.Hashing;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Enters the records of a log into a <see cref="KeyTable"/>, from memory or from the silos. It never reads collections
/// or large values, whose sizes are in their records. One thread at a time.
/// </summary>
internal sealed unsafe class RecordReader(GarnetDatabase database, KeyTable table)
{
    // How often a record is read that a writer has just now. After that the next pass corrects it.
    private const int Tries = 100;

    private readonly SavedLog _saved = new(database);
    private readonly IndexBuckets _index = new(database);
    private readonly LightEpoch _epoch = Internals.EpochOf(database);
    private readonly Func<long, LogRecord> _recordAt = Internals.RecordsOf(database.Store.Log);
    private byte[]? _page;

    // The address of the last record of the log that was entered. Those that may still change are entered again.
    private long _enteredLast;

    /// <summary>
    /// Reads whole records from an address on, at most to the end of its page, and returns where it ended. It returns
    /// the same address if the log has ceased to hold it.
    /// </summary>
    public long ReadPage(long from, long until)
    {
        var log = database.Store.Log;
        until = Math.Min(until, _saved.NextPage(from));
        long first = Math.Max(from, _saved.PageOf(from) + PageHeader.Size),
            evictedUntil;
        _epoch.Resume();
        try
        {
            // The head may be ahead of what is saved, see EarlyEviction.
            evictedUntil = Math.Min(log.HeadAddress, log.FlushedUntilAddress);
            if (first >= evictedUntil)
            {
                ReadMemory(first, until);
                return until;
            }
        }
        finally
        {
            _epoch.Suspend();
        }
        until = Math.Min(until, evictedUntil);
        return first >= until || TryReadSaved(first, until, from) ? until : from;
    }

    private void ReadMemory(long address, long until)
    {
        long mutable = database.Store.Log.SafeReadOnlyAddress;
        while (address < until)
        {
            LogRecord record = _recordAt(address);
            RecordDataHeader header = record.DataHeader;
            if (record.Info.Valid && header.RecordIsInline && (address < mutable || !header.HasExpiration))
                Enter(address, record, record.Key, 0, header.HasExpiration ? record.Expiration : 0);
            else if (record.Info.Valid)
                EnterChanging(address, record);
            address += record.AllocatedSize;
        }
    }

    // A writer may move the expiry within the record, and free its objects.
    private void EnterChanging(long address, LogRecord record)
    {
        for (int tries = 1; tries <= Tries && record.Info.Valid; tries++, Thread.Yield())
        {
            bool isLocked = false;
            long bucket = 0;
            try
            {
                ReadOnlySpan<byte> key = record.Key;
                isLocked = _index.TryLock(bucket = _index.Of(key));
                if (!isLocked && tries < Tries)
                    continue;
                if (record.Info.Valid)
                    Enter(address, record, key, record.CalculateHeapMemorySize(), record.Expiration);
                return;
            }
            catch (Exception e) when (e is NullReferenceException or IndexOutOfRangeException or TsavoriteException)
            {
                // Its objects were freed while it was not locked.
            }
            finally
            {
                if (isLocked)
                    _index.Unlock(bucket);
            }
        }
    }

    private bool TryReadSaved(long first, long until, long from)
    {
        _page ??= new byte[_saved.PageBytes];
        _saved.ReadRecords(first, _page.AsMemory(0, (int)(until - first)));
        if (database.Store.Log.BeginAddress > from)
            return false;
        fixed (byte* start = _page)
        {
            for (long at = 0; at < until - first; at += new LogRecord(start + at).AllocatedSize)
            {
                var record = new LogRecord(start + at);
                if (record.Info.IsNull || !record.Info.Valid)
                    continue;
                _ = Internals.SavedObjectsOf(ref record, out int keyBytes, out ulong valueBytes);
                Enter(first + at, record, _saved.KeyOf(record), keyBytes + (long)valueBytes, record.Expiration);
            }
        }
        return true;
    }

    private void Enter(long address, LogRecord record, ReadOnlySpan<byte> key, long objectBytes, long expiresTicks)
    {
        // Records with a namespace are parts of other keys' values.
        if (record.Info.IsNull || record.HasNamespace)
            return;
        if (record.Info.Tombstone)
            table.Remove(XxHash3.HashToUInt64(key));
        else
            table.Set(XxHash3.HashToUInt64(key), record.ActualSize + objectBytes, expiresTicks, address > _enteredLast);
        _enteredLast = Math.Max(_enteredLast, address);
    }
}
