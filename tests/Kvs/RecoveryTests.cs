using Garnet.server;
using Rum.KeyValue.Engine;

namespace Rum.Tests;

/// <summary>Starts from what a kill leaves only now and then.</summary>
[Collection("session of the test process")]
public sealed class RecoveryTests(SharedSilo silo)
{
    [Fact]
    public async Task A_transaction_that_was_cut_off_takes_no_later_writes_with_it()
    {
        await using (HostedServer first = await StartAsync())
        {
            GarnetDatabase database = first.Server.Database;
            object log = database.AppendOnlyFile.Log;
            int next = (int)Internals.Field(database.Store, "maxSessionID") + 1;
            foreach (int session in Enumerable.Range(next, 100))
                log.GetType()
                    .GetMethod("EnqueueTxn", Internals.Members)!
                    .Invoke(log, [AofEntryType.TxnStart, database.Store.CurrentVersion, session, 0UL, null, 0]);
        }
        for (int start = 1; start <= 2; start++)
        {
            await using HostedServer later = await StartAsync();
            using var client = new RespConnection(later.Port);
            Assert.Equal($":{start}\n", client.Ask("INCR", "starts"));
        }

        Task<HostedServer> StartAsync() => HostedServer.StartAsync(silo, "cut off", 32 << 20);
    }
}
