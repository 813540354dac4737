using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>Estimates how much of a log doesn't count any more, by some of its pages at even distances.</summary>
internal static class LogSample
{
    private const int PagesMin = 12,
        PagesMax = 32;

    // Of so many pages one is read.
    private const int Every = 32;

    /// <summary>The share, from 0 to 1, of what lies before an address.</summary>
    public static double DeadShare(GarnetDatabase database, long until)
    {
        var log = database.Store.Log;
        long first = (log.BeginAddress / log.PageSizeBytes) + 1,
            pages = (until / log.PageSizeBytes) - first,
            samples = Math.Min(pages, Math.Clamp(pages / Every, PagesMin, PagesMax)),
            all = 0;
        using var session = database.Store.NewSession<ITsavoriteScanIterator, Empty, Empty, Empty, NoFunctions>(new());
        var alive = new AliveBytes();
        for (long i = 0; i < samples; i++)
        {
            long from = (first + (((2 * i) + 1) * pages / (2 * samples))) * log.PageSizeBytes,
                to = from + log.PageSizeBytes;
            // Not the page's size: behind large records much of it may be empty, which no cleaning would change.
            using (ITsavoriteScanIterator record = log.Scan(from, to, DiskScanBufferingMode.SinglePageBuffering, true))
            {
                while (record.GetNext())
                    all += record.AllocatedSize;
            }
            session.ScanCursor(ref from, long.MaxValue, alive, to);
        }
        return all == 0 ? 0 : Math.Max(0, 1 - ((double)alive.Count / all));
    }

    // It is shown the records that are the last ones of their keys.
    private sealed class AliveBytes : IScanIteratorFunctions
    {
        public long Count { get; private set; }

        public bool OnStart(long beginAddress, long endAddress) => true;

        public bool Reader<TRecord>(
            in TRecord logRecord,
            RecordMetadata recordMetadata,
            long numberOfRecords,
            out CursorRecordResult cursorRecordResult
        )
            where TRecord : ISourceLogRecord
        {
            if (!LogCopy.IsExpired(in logRecord))
                Count += logRecord.AllocatedSize;
            cursorRecordResult = CursorRecordResult.Accept;
            return true;
        }

        public void OnStop(bool completed, long numberOfRecords)
        {
            // The count is all there is.
        }

        public void OnException(Exception exception, long numberOfRecords)
        {
            // The engine throws it on.
        }
    }
}
