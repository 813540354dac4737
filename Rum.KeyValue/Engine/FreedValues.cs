using System.Runtime.InteropServices;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Mends Garnet 2.2.13. It saves a copy of some records, and their objects from where they are. A client that replaces
/// such a record meanwhile, past the <see cref="FlushLocks"/>, frees its object: the copy then names bytes that are
/// another's, and each scan of its page ends the process. So such a record is saved as one that doesn't count; its key
/// has a newer one.
/// </summary>
internal sealed class FreedValues
{
    // A record's two words that say how long it is.
    private const int HeaderBytes = 16;

    // Of the second word.
    private const long AllInline = 3;
    private const int ValueLengthShift = 24;

    private readonly object _allocator;
    private readonly Func<long, LogRecord> _recordAt;
    private readonly long _pageBytes;

    private FreedValues(GarnetDatabase database)
    {
        _allocator = Internals.AllocatorOf(database);
        (_recordAt, _pageBytes) = (Internals.RecordsOf(_allocator), database.Store.Log.PageSizeBytes);
    }

    /// <summary>Before anything is written to a database.</summary>
    public static void Watch(GarnetDatabase database) =>
        Internals.DeviceOf(database).BeforeWrite = new FreedValues(database).Invalidate;

    // A write is of one page, by whole sectors, and comes when the engine has gone through its objects.
    private void Invalidate(long offset, nint bytes, int length)
    {
        long address = Math.Max(
            (long)Internals.Field(_allocator, "LastIssuedFlushedUntilAddress"),
            (offset & -_pageBytes) + PageHeader.Size
        );
        // A page without objects is written from where it is.
        if (_recordAt(address).PhysicalAddress == bytes + (address - offset))
            return;
        while (address + HeaderBytes <= offset + length)
        {
            var copy = new LogRecord(bytes + (address - offset));
            int room = copy.AllocatedSize;
            if (copy.Info.Valid && IsFreed(copy.DataHeader, _recordAt(address).DataHeader))
            {
                // As the engine's own filler: scans free the objects even of records that don't count.
                copy.InfoRef.SealAndInvalidate();
                Marshal.WriteInt64(
                    bytes + (nint)(address - offset),
                    sizeof(long),
                    AllInline | ((long)(room - HeaderBytes) << ValueLengthShift)
                );
            }
            address += room;
        }
    }

    private static bool IsFreed(RecordDataHeader then, RecordDataHeader now) =>
        (now.ValueIsInline && !then.ValueIsInline) || (now.KeyIsInline && !then.KeyIsInline);
}
