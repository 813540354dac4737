using Garnet.common;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Estimates how much of a log doesn't count any more. It takes pages at even distances, and of each some records, by
/// the room that they take with their objects; a record counts if it is the last of its key.
/// </summary>
internal sealed unsafe class LogSample(GarnetDatabase database, SavedLog saved)
{
    private const int Pages = 32;

    // Of so many records of a page one is taken, within bounds: to ask for a key is to read its value.
    private const int Every = 4,
        MarksMin = 4,
        MarksMax = 32;

    /// <summary>The share, from 0 to 1, of what lies before an address.</summary>
    public double DeadShare(long until)
    {
        long begin = database.Store.Log.BeginAddress;
        until = Math.Min(until, database.Store.Log.FlushedUntilAddress);
        if (until <= begin)
            return 0;
        long first = saved.PlaceOf(begin),
            length = saved.PlaceOf(until) - first;
        byte[] page = GC.AllocateUninitializedArray<byte>((int)saved.PageBytes, pinned: true);
        var shares = new Dictionary<long, double?>();
        long[] taken =
        [
            .. Enumerable.Range(0, Pages).Select(i => PageAt(first + (((2 * i) + 1) * length / (2 * Pages)), until)),
        ];
        foreach (long address in taken.Distinct())
        {
            int bytes = (int)Math.Min(page.Length, until - address);
            saved.ReadRecords(address, page.AsMemory(0, bytes));
            fixed (byte* start = page)
                shares[address] = DeadShare(start, bytes, address);
        }
        return taken.Average(address => shares[address]) ?? 0;
    }

    // The last page that begins at a place or before it.
    private long PageAt(long place, long until)
    {
        long low = saved.PageOf(database.Store.Log.BeginAddress),
            high = saved.PageOf(until - 1);
        while (low < high)
        {
            long middle = saved.NextPage(low + ((high - low - 1) / 2));
            (low, high) = saved.PlaceOf(middle) <= place ? (middle, high) : (low, middle - saved.PageBytes);
        }
        return low;
    }

    // Null: nothing is known. Empty room isn't counted: behind large records there is much, which no cleaning changes.
    private double? DeadShare(byte* page, int bytes, long address)
    {
        long all = 0,
            records = 0;
        for (int at = PageHeader.Size; at < bytes; at += new LogRecord((long)(page + at)).AllocatedSize)
            if (RoomOf(new LogRecord((long)(page + at))) is > 0 and long own)
                (all, records) = (all + own, records + 1);
        long wanted = Math.Clamp(records / Every, MarksMin, MarksMax),
            room = 0,
            marks = 0,
            known = 0,
            dead = 0;
        for (int at = PageHeader.Size; all > 0 && at < bytes; at += new LogRecord((long)(page + at)).AllocatedSize)
        {
            var record = new LogRecord((long)(page + at));
            room += RoomOf(record);
            // The marks lie at even distances; a large record may have several.
            long own = (((room * wanted) + (all / 2)) / all) - marks;
            marks += own;
            if (own == 0 || IsDead(record, address + at) is not bool isDead)
                continue;
            known += own;
            dead += isDead ? own : 0;
        }
        return known == 0 ? null : (double)dead / known;
    }

    private static long RoomOf(LogRecord record)
    {
        if (record.Info.IsNull)
            return 0;
        if (!record.Info.Valid || record.DataHeader.RecordIsInline)
            return record.AllocatedSize;
        _ = Internals.SavedObjectsOf(ref record, out int keyBytes, out ulong valueBytes);
        return record.AllocatedSize + keyBytes + (long)valueBytes;
    }

    // Null: the key is in the read cache, which doesn't say where it came from.
    private bool? IsDead(LogRecord record, long address)
    {
        if (!record.Info.Valid || record.Info.Tombstone || LogCopy.IsExpired(in record))
            return true;
        using var session = database.Store.NewSession<FixedSpanByteKey, Empty, Empty, Empty, NoFunctions>(new());
        var context = session.BasicContext;
        var options = new ReadOptions { CopyOptions = ReadCopyOptions.None };
        Empty input = default,
            output = default;
        ReadOnlySpan<byte> key = saved.KeyOf(record);
        fixed (byte* pinned = key)
        {
            Status status = context.Read(
                (FixedSpanByteKey)key,
                ref input,
                ref output,
                ref options,
                out RecordMetadata last
            );
            if (status.IsPending)
            {
                context.CompletePendingWithOutputs(out var outputs, wait: true);
                using (outputs)
                {
                    while (outputs.Next())
                        (status, last) = (outputs.Current.Status, outputs.Current.RecordMetadata);
                }
            }
            if (!status.Found)
                return status.NotFound ? true : null;
            bool isInLog = last.Address >= address && last.Address < database.Store.Log.TailAddress;
            return isInLog ? last.Address != address : null;
        }
    }
}
