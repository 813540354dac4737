using System.Runtime.InteropServices;
using System.Text;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>WATCH, on which INCRBYFLOAT and the other commands that read before they write also depend.</summary>
[Collection("session of the test process")]
public sealed class WatchTests(WatchTests.Server fixture) : IClassFixture<WatchTests.Server>
{
    private const string Aborted = "*-1\n",
        Committed = "*1\n+OK\n";

    private readonly HostedServer _hosted = fixture.Hosted;

    // The test plays a writer that is paused after raising the key's version, and before marking the record. The
    // watcher takes the steps of INCRBYFLOAT. The record is new, was changed in place, or has grown.
    [Theory]
    [InlineData("INCRBYFLOAT k 1.5", "2")]
    [InlineData("SET k 1.5; INCRBYFLOAT k 1", "3")]
    [InlineData("SET k 1; INCRBYFLOAT k 1000000000.5", "1000000002")]
    public async Task An_increment_is_kept_when_the_watch_begins_in_the_middle_of_a_write(string first, string sum)
    {
        const int BucketBytes = 64,
            LockAt = 56;
        using RespConnection watcher = Connect(),
            other = Connect();
        Run(other, $"{first}; WATCH k; UNWATCH");
        var database = _hosted.Server.Database;
        nint word =
            Internals.IndexOf(database).Buckets + (nint)(new IndexBuckets(database).Of("k"u8) * BucketBytes) + LockAt;
        Marshal.WriteInt64(word, long.MinValue);
        Internals.IncrementVersion(database.VersionMap, HashOf("k"));
        Task reading = Task.Run(() => Run(watcher, "WATCH k; GET k"));
        // The watcher has a second in which to overtake the writer.
        await Task.WhenAny(reading, Task.Delay(TimeSpan.FromSeconds(1)));
        Internals.RecordsOf(database.Store.Log)(Internals.AddressOf(database, HashOf("k"))).InfoRef.SetModified();
        Marshal.WriteInt64(word, 0);
        await reading;

        Run(other, "MULTI; INCRBYFLOAT k 0.5; EXEC");
        Assert.Equal(Aborted, Run(watcher, "MULTI; SET k stale; EXEC"));
        Assert.EndsWith($"\n{sum}\n", other.Ask("GET", "k"));
    }

    [Theory]
    [InlineData("SET k 1", "SETNX k 2; SET k 3", Aborted)]
    [InlineData("SET k 1", "SET k 2 NX; DEL k", Aborted)]
    [InlineData("SET k 1", "GETEX k; INCR k", Aborted)]
    [InlineData("SET k 1 EX 900", "SETNX k 2; EXPIRE k 800", Aborted)]
    [InlineData("SET k 1", "SETNX k 2; SET k 3; WATCH k", Aborted)]
    [InlineData("SET k 1", "SET k 3; evict", Aborted)]
    [InlineData("SET k 1", "GETDEL k", Aborted)]
    [InlineData("SET k 1", "evict", Committed)]
    [InlineData("SETRANGE k 2000000 1", "SETNX k 2; SETBIT k 0 1", Aborted)]
    [InlineData("SETRANGE k 2000000 1", "SETNX k 2; SETBIT k 0 1; WATCH k", Aborted)]
    [InlineData("HSET k f 1", "EXPIRE k 900 XX; HSET k f 2", Aborted)]
    [InlineData("HSET k f 1; evict", "DEL k", Aborted)]
    [InlineData("SET k 1; evict; GET k", "INCR k", Aborted)]
    [InlineData("DEL k", "SET k 1; DEL k", Aborted)]
    [InlineData("SET k 1", "SET k 1", Aborted)]
    [InlineData("SET k 1 EX 900", "SET k 2 NX EX 900; WATCH k; SETNX k 2", Committed)]
    [InlineData("HSET k f 1", "WATCH k; HGET k f; SAVE", Committed)]
    [InlineData("SET k 1; SAVE", "SETNX k 2; evict; GET k", Committed)]
    [InlineData("SET k 1; DEL k", "WATCH k; GET k", Committed)]
    public void Only_a_change_aborts_a_transaction(string before, string meanwhile, string outcome)
    {
        using RespConnection watcher = Connect(),
            other = Connect();
        Run(watcher, $"{before}; WATCH k");
        Run(other, meanwhile);
        Assert.Equal(outcome, Run(watcher, "MULTI; SET done 1; EXEC"));
        Assert.Equal(outcome == Aborted ? ":0\n" : ":1\n", other.Ask("DEL", "done"));
        Assert.Equal(Committed, Run(watcher, "WATCH k; MULTI; SET k 1; EXEC"));
    }

    [Theory]
    [InlineData("SELECT 1", "SET k 2", Aborted)]
    [InlineData("SELECT 1", "SELECT 1; SET k 2", Committed)]
    [InlineData("SELECT 1; UNWATCH; SELECT 0", "SET k 2", Committed)]
    [InlineData("SELECT 1; MULTI; EXEC; SELECT 0", "SET k 2", Committed)]
    public void A_watch_belongs_to_the_connection_whichever_database_it_selects(
        string then,
        string meanwhile,
        string outcome
    )
    {
        using RespConnection watcher = Connect(),
            other = Connect();
        Run(watcher, $"SET k 1; WATCH k; {then}");
        Run(other, meanwhile);
        Assert.Equal(outcome, Run(watcher, "MULTI; SET done 1; EXEC"));
    }

    [Theory]
    [InlineData("SORT set STORE done")]
    [InlineData("SUNIONSTORE done set")]
    [InlineData("ZUNIONSTORE done 1 set")]
    [InlineData("COPY set done")]
    [InlineData("BITOP NOT done k")]
    [InlineData("GEOSEARCHSTORE done places FROMLONLAT 1 1 BYRADIUS 1 km")]
    [InlineData("INCRBYFLOAT done 1")]
    [InlineData("MSETNX done 1")]
    [InlineData("SMOVE set done 1")]
    [InlineData("RENAME set done")]
    [InlineData("EVAL redis.call('sort','set','store','done') 0")]
    public void A_command_that_is_a_transaction_inside_neither_obeys_nor_ends_the_watch(string command)
    {
        using RespConnection client = Connect();
        Run(client, $"SADD set 1; GEOADD places 1 1 here; WATCH k; SET k 1; {command}");
        Assert.Equal(":1\n", client.Ask("EXISTS", "done"));
        Assert.Equal(Aborted, Run(client, "MULTI; EXEC"));
    }

    [Fact]
    public void A_key_is_watched_behind_a_cached_key_with_the_same_index_entry()
    {
        const long TagBits = -1L << 48;
        long mask = TagBits | Internals.IndexOf(_hosted.Server.Database).Mask;
        Dictionary<long, int> seen = [];
        int watched = 0;
        while (seen.TryAdd(HashOf($"{watched}") & mask, watched))
            watched++;
        int cached = seen[HashOf($"{watched}") & mask];
        using RespConnection watcher = Connect(),
            other = Connect();
        Run(watcher, $"SET {cached} 1; evict; SET {watched} 1; GET {cached}; WATCH {watched}");
        Assert.Equal(0, Internals.AddressOf(_hosted.Server.Database, HashOf($"{watched}")));
        Run(other, $"SET {watched} 2");
        Assert.Equal(Aborted, Run(watcher, "MULTI; EXEC"));
    }

    private static long HashOf(string key) => SpanByteComparer.StaticGetHashCode64(Encoding.ASCII.GetBytes(key));

    private RespConnection Connect()
    {
        var client = new RespConnection(_hosted.Port);
        client.Ask("DEL", "k", "done");
        return client;
    }

    // Returns the last reply.
    private string Run(RespConnection client, string commands)
    {
        string reply = "";
        foreach (string command in commands.Split("; "))
        {
            if (command == "evict")
                _hosted.Server.EvictAll();
            else
                Assert.False((reply = client.Ask(command.Split(' '))).StartsWith('-'), $"{command}: {reply}");
        }
        return reply;
    }

    public sealed class Server(SharedSilo silo) : IAsyncLifetime
    {
        internal HostedServer Hosted { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Hosted = await HostedServer.StartAsync(silo, "watches", 64 << 20);

        public ValueTask DisposeAsync() => Hosted.DisposeAsync();
    }
}
