using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Takes the read cache's records with keys of more than 1,022 bytes out of the index. Such a key lies outside its
/// record, where the eviction of Garnet 2.2.13 cannot find it, and ends the process.
/// </summary>
internal sealed class LongKeyEviction(GarnetDatabase database)
{
    // The previous address of a record that is in no chain of the index. The engine passes over those.
    private const long Unlinked = 1;

    private readonly Func<long, LogRecord> _recordAt = Internals.RecordsOf(database.Store.ReadCache);

    /// <summary>Before the engine evicts the same records.</summary>
    public void Evict(long from, long until)
    {
        const int RecordBytesMin = 8;
        long pageBytes = database.Store.ReadCache.PageSizeBytes;
        for (long page = from & -pageBytes; page < until; page += pageBytes)
        {
            if (!Internals.HasObjects(_recordAt(page)))
                continue;
            long end = Math.Min(until, page + pageBytes - RecordBytesMin);
            for (long at = Math.Max(from, page + PageHeader.Size); at < end; at += _recordAt(at).AllocatedSize)
                Unlink(_recordAt(at), until);
        }
    }

    private void Unlink(LogRecord record, long until)
    {
        if (record.Info.PreviousAddress <= Unlinked || !record.DataHeader.KeyIsOverflow)
            return;
        Internals.EvictChain(database, SpanByteComparer.StaticGetHashCode64(record.Key), until);
        record.InfoRef.PreviousAddress = Unlinked;
    }
}
