using System.Collections.Concurrent;
using Garnet.server;
using Rum.KeyValue;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>Starts from what a kill leaves only now and then.</summary>
[Collection("session of the test process")]
public sealed class RecoveryTests(SharedSilo silo)
{
    [Theory]
    [InlineData('a')]
    [InlineData('c')]
    [InlineData('~')]
    public async Task A_store_opens_whose_checkpoint_had_little_in_memory(char letter)
    {
        string value = new(letter, 30_000);
        await LivesAsync(
            $"little {(int)letter}",
            (server, client) =>
            {
                client.Ask("SET", "long", value);
                server.EvictAll();
                client.Ask("HSET", "hash", "field", "value");
                Assert.Equal("+OK\n", client.Ask("SAVE"));
            },
            (_, client) =>
            {
                Assert.Equal("$5\nvalue\n", client.Ask("HGET", "hash", "field"));
                Assert.Equal($"${value.Length}\n{value}\n", client.Ask("GET", "long"));
            }
        );
    }

    [Fact]
    public Task A_record_of_a_checkpoint_stays_when_its_successor_is_saved_beside_it() =>
        LivesAsync(
            "successor",
            static (server, client) =>
            {
                client.Ask("INCRBY", "counter", "7");
                Assert.Equal("+OK\n", client.Ask("SAVE"));
                client.Ask("INCR", "counter");
                server.EvictAll();
            },
            static (_, client) => Assert.Equal("$1\n8\n", client.Ask("GET", "counter"))
        );

    [Fact]
    public Task The_last_records_of_a_former_life_stay_when_the_first_of_the_next_are_saved() =>
        LivesAsync(
            "former life",
            static (server, client) =>
            {
                client.Ask("SET", "old", "1");
                server.EvictAll();
                Assert.Equal("+OK\n", client.Ask("SAVE"));
            },
            static (server, client) =>
            {
                client.Ask("SET", "new", "2");
                Assert.StartsWith("*2\n", client.Ask("KEYS", "*"), StringComparison.Ordinal);
                server.EvictAll();
                Assert.Equal("$1\n1\n", client.Ask("GET", "old"));
            }
        );

    [Fact]
    public async Task Members_that_clients_have_popped_are_the_ones_that_stay_gone()
    {
        string[] members = [.. Enumerable.Range(0, 1000).Select(static number => $"m{number}")];
        ConcurrentBag<string> seen = [];
        await using (HostedServer first = await HostedServer.StartAsync(silo, "popped", 32 << 20))
        {
            using var client = new RespConnection(first.Port);
            client.Ask(["SADD", "set", .. members]);
            Parallel.For(0, 4, _ =>
            {
                using var popper = new RespConnection(first.Port);
                for (int i = 0; i < 50; i++)
                    See(popper.Ask("SPOP", "set") + popper.Ask("SPOP", "set", "3"));
            });
        }
        await LivesAsync("popped", (_, client) => See(client.Ask("SMEMBERS", "set")));
        Assert.Equal(members.Order(), seen.Order());

        void See(string reply)
        {
            foreach (string member in reply.Split('\n').Where(static line => line.StartsWith('m')))
                seen.Add(member);
        }
    }

    [Fact]
    public Task A_write_is_repeated_once_though_two_kills_came_within_checkpoints() =>
        LivesAsync(
            "two kills",
            static (server, client) =>
            {
                // As a checkpoint that has begun.
                server.Database.Store.SetVersion(server.Database.Store.CurrentVersion + 1);
                Assert.Equal(":1\n", client.Ask("INCR", "counter"));
            },
            WhenStored.Kill,
            static (_, client) => Assert.Equal("$1\n1\n", client.Ask("GET", "counter"))
        );

    [Fact]
    public Task A_flush_that_a_checkpoint_holds_isnt_repeated() =>
        LivesAsync(
            "flushed once",
            static (server, client) =>
            {
                client.Ask("SET", "before", "1");
                Assert.Equal("+OK\n", client.Ask("FLUSHDB"));
                client.Ask("SET", "after", "1");
                WhenStored.Kill(server, client);
            },
            static (_, client) =>
            {
                Assert.Equal("*1\n$5\nafter\n", client.Ask("KEYS", "*"));
                Assert.Equal("+OK\n", client.Ask("FLUSHDB"));
                client.Ask("SET", "last", "1");
            },
            static (_, client) => Assert.Equal("*1\n$4\nlast\n", client.Ask("KEYS", "*"))
        );

    [Fact]
    [Trait("kind", "long")]
    public Task A_database_takes_many_times_the_keys_that_its_index_was_made_for()
    {
        // It has 4 MiB, for some 400,000.
        const int Keys = 2_200_000;
        return LivesAsync(
            "many keys",
            static (_, client) =>
            {
                foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(1000))
                    Assert.Equal(
                        "+OK\n",
                        client.Ask(["MSET", .. keys.SelectMany(static key => new[] { $"{key}", "1" })])
                    );
            },
            static (_, client) => Assert.Equal(":2\n", client.Ask("EXISTS", "0", $"{Keys - 1}"))
        );
    }

    [Fact]
    public async Task A_key_is_found_that_came_into_the_index_after_that_was_copied()
    {
        await using (HostedServer hosted = await HostedServer.StartAsync(silo, "late", 32 << 20))
        {
            using RespConnection client = new(hosted.Port),
                writer = new(hosted.Port);
            GarnetDatabase database = hosted.Server.Database;
            var steps = new LateWriter(database, () => Assert.Equal("+OK\n", writer.Ask("SET", "late", "1")));
            database.StateMachineDriver.UnsafeRegisterCallback(steps);
            client.Ask("SET", "early", "1");
            Assert.Equal("+OK\n", client.Ask("SAVE"));
        }
        await LivesAsync("late", static (_, client) => Assert.Equal(":2\n", client.Ask("EXISTS", "early", "late")));
    }

    [Fact]
    public async Task A_checkpoint_waits_for_records_that_were_on_their_way_before_it_began()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "on their way", 256 << 20);
        using var client = new RespConnection(hosted.Port);
        client.Ask("SET", "large", new string('1', 6 << 20));
        GarnetDatabase database = hosted.Server.Database;
        var log = database.Store.Log;
        var saving = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var saved = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        WhenStored.Call(database, () => saved.TrySetResult(log.FlushedUntilAddress));
        // The checkpoint has a second in which to overtake the write.
        Internals.ObjectsOf(database).BeforeWrite = (_, _, _) =>
        {
            if (saving.TrySetResult())
                saved.Task.Wait(TimeSpan.FromSeconds(1));
        };
        Task trimming = Task.Run(() => log.Flush(wait: true), TestContext.Current.CancellationToken);
        await saving.Task;

        Assert.Equal("+OK\n", client.Ask("SAVE"));
        await trimming;
        Assert.Equal(log.TailAddress, await saved.Task);
    }

    [Fact]
    public async Task A_transaction_that_was_cut_off_takes_no_later_writes_with_it()
    {
        await using (HostedServer first = await StartAsync())
        {
            GarnetDatabase database = first.Server.Database;
            object log = database.AppendOnlyFile.Log;
            int next = (int)Reflected.Field(database.Store, "maxSessionID") + 1;
            foreach (int session in Enumerable.Range(next, 100))
                log.GetType()
                    .GetMethod("EnqueueTxn", Reflected.Members)!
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

    // Each with a server of its own, which makes no checkpoint as it ends.
    private async Task LivesAsync(string name, params Action<KeyValueServer, RespConnection>[] lives)
    {
        foreach (Action<KeyValueServer, RespConnection> life in lives)
        {
            await using HostedServer hosted = await HostedServer.StartAsync(silo, name, 32 << 20);
            using var client = new RespConnection(hosted.Port);
            life(hosted.Server, client);
        }
    }

    // Writes when the index is copied, and has the engine believe that the record had its room before.
    private sealed class LateWriter(GarnetDatabase database, Action write) : IStateMachineCallback
    {
        private bool _hasWritten;

        public void BeforeEnteringState(SystemState next)
        {
            if (_hasWritten)
                return;
            _hasWritten = true;
            write();
            Internals.SetIndexStart(database, database.Store.Log.TailAddress);
        }
    }
}
