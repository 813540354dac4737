using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Has a database begin with none of its checkpoint's records in memory. To bring them back Garnet 2.2.13 may walk the
/// log from 4 KiB before its end, which is the middle of a record: then the store never opens again.
/// </summary>
internal sealed class ColdStart
{
    private readonly GarnetDatabase _database;
    private readonly LongKeyRecovery? _longKeys;

    /// <summary>Before a database is recovered: its checkpoints say that all had been evicted.</summary>
    public ColdStart(GarnetDatabase database)
    {
        _database = database;
        HybridLogRecoveryInfo? latest = null;
        ICheckpointManager checkpoints = database.Store.CheckpointManager;
        foreach (Guid token in checkpoints.GetLogCheckpointTokens())
        {
            if (Read(checkpoints, token) is not { } info)
                continue;
            if (latest is not { } other || other.version < info.version)
                latest = info;
            if (info.headAddress == info.finalLogicalAddress)
                continue;
            info.headAddress = info.finalLogicalAddress;
            // Less than a page, which the silos write whole or not at all.
            checkpoints.CommitLogCheckpointMetadata(token, info.ToByteArray());
        }
        _longKeys = latest is { } recovered ? new LongKeyRecovery(database, recovered) : null;
    }

    /// <summary>After its checkpoint is recovered, and before anything is written to it.</summary>
    public void Finish()
    {
        _longKeys?.Finish();
        var log = _database.Store.Log;
        // Pages that were read for the index stay in memory, and would be taken for empty when the tail comes round.
        long tail = log.TailAddress / log.PageSizeBytes,
            firstUnused = log.TailAddress % log.PageSizeBytes > PageHeader.Size ? tail + 1 : tail;
        for (long page = firstUnused; page < tail + log.BufferSize; page++)
            Internals.EvictPage(_database, page);
        Internals.AllocatePages(_database, tail);
        FillLastPage(_database);
    }

    // The engine reads the last page only where the index is older, but SCAN walks it from its beginning.
    private static unsafe void FillLastPage(GarnetDatabase database)
    {
        var log = database.Store.Log;
        long first = (log.TailAddress & -log.PageSizeBytes) + PageHeader.Size;
        byte[] saved = new byte[Math.Max(log.TailAddress - first, 0)];
        new SavedLog(database).ReadRecords(first, saved);
        long to = Internals.RecordsOf(log)(first).PhysicalAddress;
        saved.CopyTo(new Span<byte>((void*)to, saved.Length));
    }

    // Null: a kill came before it was written. The engine passes over it, too.
    private static HybridLogRecoveryInfo? Read(ICheckpointManager checkpoints, Guid token)
    {
        try
        {
            using var text = new StreamReader(new MemoryStream(checkpoints.GetLogCheckpointMetadata(token)));
            HybridLogRecoveryInfo info = default;
            info.Initialize(text);
            return info;
        }
        catch (TsavoriteException)
        {
            return null;
        }
    }
}
