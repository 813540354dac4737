using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Mends Garnet 2.2.13. Its recovery reads the log from where the index was saved, and leaves those pages in memory
/// that lie before the checkpoint's head. When the log's tail comes round to one, it is taken for empty: old bytes stay
/// between and behind the new records, and whoever walks the page later ends the process, or finds records that nobody
/// wrote. It also counts the collections that lie before the head in the head's own page, and never takes them off:
/// once they are more than the log may keep in memory, the next new page is waited for without end.
/// </summary>
internal static class StalePages
{
    /// <summary>After a database's checkpoint is recovered, and before anything is written to it.</summary>
    public static void Free(GarnetDatabase database)
    {
        var log = database.Store.Log;
        object allocator = Internals.AllocatorOf(database);
        long tail = log.TailAddress / log.PageSizeBytes,
            firstUnused = log.TailAddress % log.PageSizeBytes > PageHeader.Size ? tail + 1 : tail;
        for (long page = firstUnused; page < (log.HeadAddress / log.PageSizeBytes) + log.BufferSize; page++)
        {
            if (Call(allocator, "IsAllocated", (int)(page % log.BufferSize)) is true)
                Call(allocator, "EvictPageForRecovery", page);
        }
        Call(allocator, "AllocateCurrentAndNextPage", tail);
        allocator
            .GetType()
            .GetMethod("EvictRecordsInRange", Internals.Members)!
            .Invoke(allocator, [log.HeadAddress & -log.PageSizeBytes, log.HeadAddress, EvictionSource.MainLog, true]);
    }

    // They are its base class's, and not all of them inherited.
    private static object? Call(object allocator, string method, object argument) =>
        (
            allocator.GetType().BaseType!.GetMethod(method, Internals.Members)
            ?? throw new MissingMethodException("AllocatorBase", method)
        ).Invoke(allocator, [argument]);
}
