using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Copies what still counts in the oldest part of a log to its end. The engine's own compaction gives the part up in
/// the same breath, and Garnet 2.2.13 then tells who was just reading one of those keys that there is none. It also
/// keeps expired keys for good.
/// </summary>
internal static class LogCopy
{
    /// <summary>
    /// Goes as far as an address between two records, at which the log may begin then. Calls
    /// <paramref name="endPage"/> each time that it has passed <paramref name="objectsMax"/> bytes of objects: else all
    /// that is never written again would gather in one page, which is only ever read and given up whole.
    /// False: <paramref name="givesUp"/> said so.
    /// </summary>
    public static bool TryRun(GarnetDatabase database, long until, long objectsMax, Action endPage, Func<bool> givesUp)
    {
        var log = database.Store.Log;
        GarnetRecordTriggers engine = database.Store.StoreFunctions.recordTriggers;
        while (true)
        {
            using var session = new CopySession(database);
            using ITsavoriteScanIterator record = log.Scan(log.BeginAddress, until);
            long objects = 0;
            while (record.GetNext())
            {
                if (givesUp())
                    return false;
                if (record.Info.Tombstone || engine.IsDeleted(in record) || IsExpired(in record))
                    continue;
                // The copy takes them along.
                objects += record.CalculateHeapMemorySize();
                session.Copy(record);
                if (objects < objectsMax)
                    continue;
                objects = 0;
                session.Complete();
                endPage();
            }
            session.Complete();
            if (!session.HasMissed)
                return true;
        }
    }

    /// <summary>Whether a record's time is over.</summary>
    public static bool IsExpired<TRecord>(in TRecord record)
        where TRecord : ISourceLogRecord =>
        record.DataHeader.HasExpiration && record.Expiration < DateTimeOffset.UtcNow.Ticks;
}
