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
    // Copies that wait for a look at the silos, whether their keys have newer records.
    private const int PendingMax = 256;

    private delegate Status CopyIfLast<TContext>(
        ref TContext context,
        in CopiedRecord record,
        long address,
        long nextAddress
    );

    /// <summary>
    /// Goes as far as an address between two records, at which the log may begin then. Calls
    /// <paramref name="endPage"/> each time that it has passed <paramref name="objectsMax"/> bytes of objects: else all
    /// that is never written again would gather in one page, which is only ever read and given up whole.
    /// </summary>
    public static void Run(GarnetDatabase database, long until, long objectsMax, Action endPage)
    {
        var log = database.Store.Log;
        using var session = database.Store.NewSession<ITsavoriteScanIterator, Empty, Empty, Empty, NoFunctions>(new());
        var context = session.BasicContext;
        var copy = CopyOf(context);
        GarnetRecordTriggers engine = database.Store.StoreFunctions.recordTriggers;
        using ITsavoriteScanIterator record = log.Scan(log.BeginAddress, until);
        var source = new CopiedRecord(record);
        int pending = 0;
        long objects = 0;
        while (record.GetNext())
        {
            if (record.Info.Tombstone || engine.IsDeleted(in record) || IsExpired(in record))
                continue;
            // The copy takes them along.
            objects += record.CalculateHeapMemorySize();
            Status status = Copy();
            Check(status);
            if (status.IsPending && ++pending % PendingMax == 0)
                Complete();
            if (objects < objectsMax)
                continue;
            objects = 0;
            Complete();
            endPage();
        }
        Complete();
        // Failures that have no status.
        if (Internals.Field(Internals.Field(session, "ctx"), "faultedPendingCount") is not 0L)
            throw new InvalidOperationException("Records of the log couldn't be copied.");

        Status Copy()
        {
            while (true)
            {
                try
                {
                    source.BeginTry();
                    return copy(ref context, in source, record.CurrentAddress, record.NextAddress);
                }
                catch (CopiedRecord.RetryException)
                {
                    // With the index as it is now.
                }
            }
        }

        void Complete()
        {
            context.CompletePendingWithOutputs(out var outputs, wait: true);
            using (outputs)
            {
                while (outputs.Next())
                    Check(outputs.Current.Status);
            }
        }
    }

    /// <summary>Whether a record's time is over.</summary>
    public static bool IsExpired<TRecord>(in TRecord record)
        where TRecord : ISourceLogRecord =>
        record.DataHeader.HasExpiration && record.Expiration < DateTimeOffset.UtcNow.Ticks;

    private static void Check(Status status)
    {
        if (status.IsFaulted || status.IsCanceled)
            throw new InvalidOperationException($"A record of the log couldn't be copied: {status}.");
    }

    private static CopyIfLast<TContext> CopyOf<TContext>(TContext context)
        where TContext : struct =>
        context
            .GetType()
            .GetMethod("CompactionCopyToTail", Internals.Members)!
            .MakeGenericMethod(typeof(CopiedRecord))
            .CreateDelegate<CopyIfLast<TContext>>();
}
