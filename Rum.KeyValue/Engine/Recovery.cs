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
    public static async Task RunAsync(StoreWrapper databases, ILogger logger)
    {
        await databases.RecoverCheckpointAsync().ConfigureAwait(false);
        await databases.RecoverAOFAsync().ConfigureAwait(false);
        Internals.ManagerOf(databases).VerifyRecoveryIsComplete();
        long ofFirst = databases.store.CurrentVersion;
        foreach (GarnetDatabase database in databases.GetDatabasesSnapshot())
        {
            // One for each: a transaction that a kill has cut off stays with it.
            var replay = new AofProcessor(databases, logger: logger);
            try
            {
                databases.store.SetVersion(database.Store.CurrentVersion);
                replay.Recover(database, database.AppendOnlyFile.InvalidAofAddress);
                database.LastSaveTime = DateTimeOffset.UtcNow;
            }
            finally
            {
                databases.store.SetVersion(ofFirst);
                replay.Dispose();
            }
        }
    }
}
