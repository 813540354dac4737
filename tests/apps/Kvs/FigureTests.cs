using System.Globalization;
using System.Text.RegularExpressions;

namespace Rum.Tests;

/// <summary>DBSIZE, INFO and maxmemory go by the keys that exist, wherever their values are.</summary>
[Collection("session of the test process")]
public sealed class FigureTests(SharedSilo silo)
{
    private const int Memory = 32 << 20;

    [Fact]
    [Trait("kind", "long")]
    public async Task The_count_is_exact_through_evictions_flushes_and_restarts()
    {
        var random = new Random(1);
        Dictionary<string, bool> expiring = [];
        for (int start = 0; start < Soak.Or(2, 20); start++)
        {
            await using HostedServer hosted = await HostedServer.StartAsync(silo, "count", Memory);
            using var client = new RespConnection(hosted.Port);
            for (int round = 0; round < 24; round++)
            {
                // The first question after a start comes at once; then there are some rounds without one.
                if (round % 3 != 1)
                    Check(client, expiring);
                for (int step = 0; step < 150; step++)
                    Change(client, random, expiring);
                if (round % 5 == 3)
                    hosted.Server.EvictAll();
                else if (round % 5 == 4)
                    Assert.Equal("+OK\n", client.Ask("SAVE"));
                if (round != 11)
                    continue;
                Assert.Equal("+OK\n", client.Ask("FLUSHDB"));
                expiring.Clear();
            }
        }
    }

    [Fact]
    public async Task Figures_read_no_values_and_no_record_twice()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "no reads", Memory);
        using var client = new RespConnection(hosted.Port);
        for (int key = 0; key < 20; key++)
            client.Ask("SET", $"{key}", new string('x', 1 << 20));
        client.Ask(["MSET", .. Enumerable.Range(0, 20_000).SelectMany(static key => new[] { $"small {key}", "x" })]);
        client.Ask("SAVE");
        hosted.Server.EvictAll();
        long before = hosted.Store.Counters.BytesRead;
        Assert.Equal(":20020\n", client.Ask("DBSIZE"));
        Assert.InRange(Figure(client, "used_memory_dataset"), 20 << 20, 22 << 20);
        long after = hosted.Store.Counters.BytesRead;
        Assert.InRange(after - before, 512 << 10, 4 << 20);
        client.Ask("SET", "new", "key");
        Assert.Equal(":20021\n", client.Ask("DBSIZE"));
        // Housekeeping reads a few page headers all the time.
        Assert.InRange(hosted.Store.Counters.BytesRead - after, 0, (after - before) / 10);
    }

    [Fact]
    public async Task Maxmemory_counts_collections_and_nothing_that_was_deleted()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "maxmemory", Memory);
        using var client = new RespConnection(hosted.Port);
        string value = new('x', 10_000);
        Assert.Equal("+OK\n", client.Ask("CONFIG", "SET", "maxmemory", "1mb"));
        for (int key = 0; key < 500; key++)
            Assert.Equal("+OK\n:1\n", client.Ask("SET", $"{key}", value) + client.Ask("DEL", $"{key}"));
        Assert.Equal(
            ":150\n",
            client.Ask(["HSET", "hash", .. Enumerable.Range(0, 150).SelectMany(i => new[] { $"{i}", value })])
        );
        await Eventually.Async(() => client.Ask("SET", "a", "b").StartsWith("-OOM"), "writes are refused");
        Assert.InRange(Figure(client, "used_memory"), 1 << 20, 4 << 20);
        client.Ask("DEL", "hash");
        await Eventually.Async(() => client.Ask("SET", "a", "b") == "+OK\n", "writes are taken");
        Assert.InRange(Figure(client, "used_memory"), 1, 1 << 20);
    }

    [Fact]
    public async Task Info_counts_what_clients_did()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "info", Memory);
        using var client = new RespConnection(hosted.Port);
        client.Ask("SET", "brief", "1", "PX", "1");
        client.Ask("SET", "kept", "1");
        client.Ask("COPY", "kept", "copy");
        await Eventually.Async(() => client.Ask("DBSIZE") == ":2\n", "the key expires");
        Assert.Equal(1, Figure(client, "expired_keys"));
        Assert.Equal(2, Figure(client, "cmdstat_set"));
        Assert.Equal(1, Figure(client, "cmdstat_copy"));
        Assert.Equal(1, Figure(client, "total_connections_received"));
        long commands = Figure(client, "total_commands_processed");
        Assert.Equal(commands + 1, Figure(client, "total_commands_processed"));
        client.Ask("CONFIG", "RESETSTAT");
        Assert.Equal(0, Figure(client, "expired_keys"));
    }

    [Fact]
    public async Task A_refused_setting_changes_nothing()
    {
        await using HostedServer hosted = await HostedServer.StartAsync(silo, "settings", Memory);
        using var client = new RespConnection(hosted.Port);
        foreach (string wrong in (string[])["maxmemory-policy", "databases", "index", "nothing"])
            Assert.StartsWith("-ERR", client.Ask("CONFIG", "SET", "maxmemory", "1mb", wrong, "64m"));
        Assert.Equal(0, Figure(client, "maxmemory"));
    }

    [Fact]
    public async Task A_large_collection_is_named_in_a_warning()
    {
        using KvsProcess server = await silo.ServeAsync("large collection");
        using var client = new RespConnection(server.Port);
        client.Ask("HSET", "small", "field", "value");
        client.Ask(["SADD", "large\n", .. Enumerable.Range(0, 50_000).Select(static i => $"{i}")]);
        client.Ask("SAVE");
        await server.SaysAsync("the collection \"large\\n\" in database 0 takes");
    }

    private static long Figure(RespConnection client, string name) =>
        long.Parse(
            Regex.Match(client.Ask("INFO", "all", "keyspace"), $@"\n{name}:(?:calls=)?(\d+)").Groups[1].Value,
            CultureInfo.InvariantCulture
        );

    private static void Check(RespConnection client, Dictionary<string, bool> expiring)
    {
        Assert.Equal($":{expiring.Count}\n", client.Ask("DBSIZE"));
        if (expiring.Count > 0)
            Assert.Contains($",expires={expiring.Count(static key => key.Value)},", client.Ask("INFO", "keyspace"));
    }

    private static void Change(RespConnection client, Random random, Dictionary<string, bool> expiring)
    {
        // Some keys are too long for a record, and some are sets.
        int number = random.Next(400);
        string key = number % 10 == 0 ? $"{number}".PadRight(2000, 'k') : $"{number}";
        bool isSet = number % 3 == 0;
        switch (random.Next(6))
        {
            case 0:
                Assert.Equal(
                    expiring.Remove(key) ? ":1\n" : ":0\n",
                    client.Ask(isSet ? ["SREM", key, "only"] : ["DEL", key])
                );
                break;
            case 1 when expiring.TryGetValue(key, out bool expires):
                Assert.Equal(":1\n", client.Ask(expires ? ["PERSIST", key] : ["EXPIRE", key, "100000"]));
                expiring[key] = !expires;
                break;
            case > 1 when isSet:
                Assert.Equal(expiring.TryAdd(key, false) ? ":1\n" : ":0\n", client.Ask("SADD", key, "only"));
                break;
            case > 1:
                int length = random.Next(200) == 0 ? 600_000 : random.Next(3000);
                Assert.Equal("+OK\n", client.Ask("SET", key, new string('v', length)));
                expiring[key] = false;
                break;
        }
    }
}
