using System.Buffers;
using Garnet.server;
using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Recovers the databases of a server that is in no cluster. Garnet 2.2.13 replays of each append-only log what is no
/// older than the checkpoint of database 0, though each database counts its own: so it would lose the others' writes,
/// or repeat them.
/// </summary>
internal static class Recovery
{
    public static async Task RunAsync(StoreWrapper databases, AbortedWrites aborted, ILogger logger)
    {
        await databases.RecoverCheckpointAsync().ConfigureAwait(false);
        await databases.RecoverAOFAsync().ConfigureAwait(false);
        Internals.ManagerOf(databases).VerifyRecoveryIsComplete();
        LogRange[] skipped = aborted.Recover(databases.GetDatabasesSnapshot());
        long ofFirst = databases.store.CurrentVersion;
        foreach (GarnetDatabase database in databases.GetDatabasesSnapshot())
        {
            // One for each: a transaction that a kill has cut off stays with it.
            var replay = new AofProcessor(databases, logger: logger);
            try
            {
                databases.store.SetVersion(database.Store.CurrentVersion);
                Replay(replay, database, Array.FindAll(skipped, range => range.Database == database.Id));
                database.LastSaveTime = DateTimeOffset.UtcNow;
            }
            finally
            {
                databases.store.SetVersion(ofFirst);
                replay.Dispose();
            }
        }
    }

    private static unsafe void Replay(AofProcessor replay, GarnetDatabase database, LogRange[] skipped)
    {
        var log = database.AppendOnlyFile.Log;
        // With ranges to skip, this only selects the database.
        replay.Recover(database, skipped is [] ? database.AppendOnlyFile.InvalidAofAddress : log.BeginAddress);
        if (skipped is [])
            return;
        using var entries = log.Scan(0, log.BeginAddress[0], log.TailAddress[0]);
        while (entries.GetNext(MemoryPool<byte>.Shared, out IMemoryOwner<byte> entry, out int length, out long at))
        {
            using (entry)
                fixed (byte* start = entry.Memory.Span)
                    if (!Array.Exists(skipped, range => at >= range.From && at < range.Until))
                        replay.ProcessAofRecordInternal(0, start, length, asReplica: false, out _);
        }
    }
}
