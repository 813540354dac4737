using System.Text;
using Garnet.common;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>What clients do while the log is cleaned.</summary>
[Collection("session of the test process")]
public sealed class CleaningTests(SharedSilo silo)
{
    private const int Memory = 32 << 20;

    [Fact]
    [Trait("kind", "long")]
    public async Task Nothing_that_was_flushed_is_copied_back()
    {
        const int Keys = 5000,
            Batch = 20;
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "flushed while cleaned", Memory);
        using var client = new RespConnection(hosted.Port);
        var log = hosted.Server.Database.Store.Log;
        string value = new('v', 8000);
        // The first takes longer than a cleaning.
        Assert.Equal("+OK\n", client.Ask("FLUSHDB"));
        for (int round = 0; round < Soak.Or(2, 20); round++)
        {
            // Half of them are written again and again, until the others are being copied.
            for (int written = 0; written < Keys || !IsCopying(); )
            {
                for (int i = 0; i < Batch; i++, written++)
                    client.Send("SET", $"{(written < Keys ? written : 2 * written % Keys)}", value);
                for (int i = 0; i < Batch; i++)
                    Assert.Equal("+OK\n", client.Read());
            }
            Assert.Equal("+OK\n", client.Ask("FLUSHDB"));
            // It waits for the cleaning.
            Assert.Equal("+OK\n", client.Ask("SAVE"));
            Assert.Equal("*0\n", client.Ask("KEYS", "*"));
        }

        bool IsCopying()
        {
            long tail = log.TailAddress;
            client.Ask("PING");
            return log.TailAddress > tail;
        }
    }

    /// <summary>
    /// Where two keys share an entry of the index, the older one is copied after a look at the silos; meanwhile a
    /// client changes the entry.
    /// </summary>
    [Fact]
    public async Task A_copy_takes_its_room_once_though_its_entry_of_the_index_changes()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "one entry", Memory);
        using var client = new RespConnection(hosted.Port);
        var store = hosted.Server.Database.Store;
        using var session = store.NewSession<
            FixedSpanByteKey,
            PinnedSpanByte,
            SpanByteAndMemory,
            Empty,
            SpanByteFunctions<Empty>
        >(new());
        byte[] key = GC.AllocateArray<byte>(8, pinned: true);
        // An entry is a bucket, by the hash's lowest bits, and a tag of its 15 highest.
        Dictionary<long, string> entries = [];
        string newer;
        while (entries.TryAdd(EntryOf(newer = $"{entries.Count:D8}"), newer)) { }
        string older = entries[EntryOf(newer)];
        Assert.Equal("+OK\n", client.Ask("SET", older, "stays"));
        long until = store.Log.TailAddress;
        Assert.Equal("+OK\n", client.Ask("SET", newer, "changes"));
        hosted.Server.EvictAll();

        var transaction = session.TransactionalContext;
        Held[] held = [new(session.GetKeyHash((FixedSpanByteKey)key.AsSpan()))];
        transaction.BeginTransaction();
        transaction.Lock<Held>(held);
        using var begun = new ManualResetEventSlim();
        Task<bool> copy = Task.Factory.StartNew(
            () => LogCopy.TryRun(hosted.Server.Database, until, long.MaxValue, static () => { }, Begun),
            TaskCreationOptions.LongRunning
        );
        begun.Wait(TestContext.Current.CancellationToken);
        // The copy waits for the lock, and each value is a new record.
        for (int i = 0; i < 100; i++)
        {
            transaction.Upsert((FixedSpanByteKey)key.AsSpan(), "changed"u8);
            Assert.Equal("+OK\n", client.Ask("SET", "another", $"{i}"));
            store.Log.Flush(wait: true);
        }
        long tail = store.Log.TailAddress;
        transaction.Unlock<Held>(held);
        transaction.EndTransaction();

        Assert.True(await copy.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken));
        Assert.InRange(store.Log.TailAddress - tail, 1, 1000);
        store.Log.ShiftBeginAddress(until);
        Assert.Equal("$5\nstays\n", client.Ask("GET", older));

        long EntryOf(string name)
        {
            Encoding.ASCII.GetBytes(name, key);
            return session.GetKeyHash((FixedSpanByteKey)key.AsSpan()) & ((-1L << 49) | (store.IndexSize - 1));
        }

        bool Begun()
        {
            begun.Set();
            return false;
        }
    }

    private readonly record struct Held(long KeyHash) : ITransactionalKey
    {
        public LockType LockType => LockType.Exclusive;
    }
}
