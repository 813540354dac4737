using System.Collections.Concurrent;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Enters keys of more than 1,022 bytes into the index at a start. Garnet 2.2.13 needs such a key before it has read
/// it, and never opens the store. So it is shown their records as invalid, and they are entered afterwards.
/// </summary>
internal sealed unsafe class LongKeyRecovery
{
    private readonly GarnetDatabase _database;
    private readonly SavedLog _saved;
    private readonly ConcurrentDictionary<long, bool> _pages = [];

    // The checkpoint's records; from the middle address on, it may have some of writes that it does not hold.
    private readonly long _begin,
        _fuzzy,
        _end;

    /// <summary>Before a database is recovered from a checkpoint.</summary>
    public LongKeyRecovery(GarnetDatabase database, in HybridLogRecoveryInfo checkpoint)
    {
        (_database, _saved) = (database, new SavedLog(database));
        (_begin, _fuzzy, _end) = (
            checkpoint.beginAddress,
            checkpoint.startLogicalAddress,
            checkpoint.finalLogicalAddress
        );
        Internals.DeviceOf(database).AfterRead = Hide;
    }

    /// <summary>After it, before anything else reads or writes.</summary>
    public void Finish()
    {
        Internals.DeviceOf(_database).AfterRead = null;
        foreach (long page in _pages.Keys)
        {
            byte[] bytes = new byte[Math.Min(_saved.PageBytes, _end - page)];
            _saved.ReadRecords(page, bytes);
            fixed (byte* start = bytes)
            {
                foreach (int at in Hidden(page, start, bytes.Length))
                    Restore(page + at, new LogRecord(start + at), bytes.AsMemory(at, RecordInfo.Size));
            }
        }
    }

    private void Hide(long offset, nint memory, int length)
    {
        if (offset != _saved.PageOf(offset))
            return;
        foreach (int at in Hidden(offset, (byte*)memory, length))
        {
            _pages[offset] = true;
            new LogRecord((byte*)memory + at).InfoRef.SetInvalid();
        }
    }

    // On a page with long keys also the records to be undone: the engine would write the page back with those invalid.
    private List<int> Hidden(long page, byte* start, int length)
    {
        const int HeaderBytes = 2 * RecordInfo.Size;
        List<int> hidden = [];
        bool hasLongKey = false;
        long until = Math.Min(length, _end - page);
        for (long at = Math.Max(PageHeader.Size, _begin - page); at + HeaderBytes <= until; )
        {
            var record = new LogRecord(start + at);
            if (record.Info.Valid && (record.DataHeader.KeyIsOverflow || IsUndone(page + at, record)))
            {
                hasLongKey |= record.DataHeader.KeyIsOverflow;
                hidden.Add((int)at);
            }
            at += record.Info.IsNull ? RecordInfo.Size : record.AllocatedSize;
        }
        return hasLongKey ? hidden : [];
    }

    private bool IsUndone(long address, LogRecord record) => address >= _fuzzy && record.Info.IsInNewVersion;

    // The index may name an invalid record: a search goes on to the one before it.
    private void Restore(long address, LogRecord record, Memory<byte> header)
    {
        if (IsUndone(address, record))
        {
            record.InfoRef.SetInvalid();
            Internals.DeviceOf(_database).File.WriteAsync(address, header).AsTask().GetAwaiter().GetResult();
        }
        else
            Internals.Enter(_database, SpanByteComparer.StaticGetHashCode64(_saved.KeyOf(record)), address);
    }
}
