using System.Globalization;
using System.Text;

namespace Rum.Tests;

/// <summary>Data of all sizes and kinds, with more of it than the server's memory.</summary>
public sealed class DataTests(SharedSilo silo)
{
    // The least that a server takes: what is larger than its memory is smaller then.
    private const int Memory = 32 << 20;
    private const string LeastMemory = "32M";

    [Fact]
    [Trait("kind", "long")]
    public async Task Values_have_from_nothing_to_512_MiB()
    {
        using KvsProcess server = await silo.ServeAsync("value sizes");
        using var client = new RespConnection(server.Port);
        Assert.Equal("+OK\n", client.Ask("SET", "empty", ""));
        Assert.Equal("+OK\n", client.Ask("SET", "one", "1"));
        int large = Soak.Or(32, 512) << 20;
        string value = string.Create(large, 0, static (to, _) =>
        {
            for (int i = 0; i < to.Length; i++)
                to[i] = (char)('a' + (i * 31L % 26));
        });
        Assert.Equal("+OK\n", client.Ask("SET", "large", value));
        Assert.Equal(":0\n", client.Ask("WAIT", "0", "0"));
        await server.KillAsync();

        using KvsProcess again = await silo.ServeAsync("value sizes");
        using var after = new RespConnection(again.Port);
        Assert.Equal("$0\n\n", after.Ask("GET", "empty"));
        Assert.Equal("$1\n1\n", after.Ask("GET", "one"));
        Assert.Equal($":{large}\n", after.Ask("STRLEN", "large"));
        Assert.True(after.Ask("GET", "large") == $"${large}\n{value}\n", "the large value is another one");

        // Beyond the limit the length alone is refused, and the others stay.
        using var greedy = new RespConnection(again.Port);
        greedy.Write($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${(512 << 20) + 1}\r\n");
        Assert.Equal("-ERR Protocol error: invalid bulk length\n", greedy.Read());
        Assert.Equal("+PONG\n", after.Ask("PING"));
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_cold_value_is_read_with_little_beside_it()
    {
        using KvsProcess server = await silo.ServeAsync("cold value", "--memory", LeastMemory);
        using var client = new RespConnection(server.Port);
        const int Keys = 25_000,
            Reads = 500;
        string value = new('v', 1000);
        await FillAsync(client, Keys, i => ["SET", $"key:{i}", value], "+OK\n");
        long before = await BytesReadAsync();
        for (int i = 0; i < Reads; i++)
            Assert.Equal($"${value.Length}\n{value}\n", client.Ask("GET", $"key:{i * 7}"));
        Assert.InRange((await BytesReadAsync() - before) / Reads, value.Length, 4095);

        async Task<long> BytesReadAsync()
        {
            const string Name = "rum_kvs_silos_read_bytes_total ";
            string[] lines = (await RumProcess.GetAsync(server.Port, "/metrics")).Text.Split('\n');
            string line = lines.Single(static line => line.StartsWith(Name, StringComparison.Ordinal));
            return long.Parse(line[Name.Length..], CultureInfo.InvariantCulture);
        }
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Keys_expire_whether_they_are_in_memory_or_not()
    {
        using KvsProcess server = await silo.ServeAsync("expiring", "--memory", LeastMemory);
        using var client = new RespConnection(server.Port);
        int count = Soak.Or(60_000, 1_000_000);
        string value = new('v', 900);
        await FillAsync(
            client,
            count,
            i =>
                [
                    "SET",
                    $"k{i}",
                    value,
                    "PXAT",
                    i % 2 == 0 ? "33177117420000" : $"{DateTimeOffset.UtcNow.AddSeconds(2).ToUnixTimeMilliseconds()}",
                ],
            "+OK\n"
        );
        await Eventually.Async(
            () => client.Ask("EXISTS", $"k{count - 1}") == ":0\n",
            "the last short-lived key is gone"
        );
        for (int i = 0; i < count; i += 997)
            Assert.Equal(i % 2 == 0 ? ":1\n" : ":0\n", client.Ask("EXISTS", $"k{i}"));
    }

    [Fact]
    public async Task Collections_may_be_larger_than_memory()
    {
        int keys = (int)(Soak.Or(2, 64) * (long)Memory / (100 * 400)),
            each = 100;
        string text = new('x', 350);
        using (KvsProcess server = await silo.ServeAsync("large collections", "--memory", LeastMemory))
        {
            using var client = new RespConnection(server.Port);
            await FillAsync(client, keys, i => Command(i, each, text), $":{each}\n");
            Check(client, keys, each, text);
            Assert.Equal(0, await server.StopAsync());
        }
        using KvsProcess again = await silo.ServeAsync("large collections", "--memory", LeastMemory);
        using var after = new RespConnection(again.Port);
        Check(after, keys, each, text);
    }

    // What is overwritten makes the server read its oldest pages and copy what still counts, the collections in them,
    // too; and what was read from the silos is forgotten with the rest.
    [Fact]
    [Trait("kind", "long")]
    public async Task Collections_outlive_the_values_around_them()
    {
        const int keys = 2000,
            each = 5;
        using var cluster = new TestCluster(1) { CouncilMemory = "1G" };
        await cluster.StartAllAsync();
        using KvsProcess server = await KvsProcess.ServeAsync(cluster);
        using var client = new RespConnection(server.Port);
        await FillAsync(client, keys, i => Command(i, each, "small"), $":{each}\n");
        string value = new('v', 2000);
        await FillAsync(client, Soak.Or(40_000, 600_000), i => ["SET", $"k{i % 10_000}", value], "+OK\n");
        Check(client, keys, each, "small");
        Check(client, keys, each, "small");
        Assert.Equal(":2000\n", client.Ask("EVAL", "return redis.call('BITOP', 'OR', 'to', 'k1', 'k2')", "0"));
        Assert.Equal(":2000\n", client.Ask("BITOP", "OR", "to", "k1", "k2"));
        long used = await SiloMemory.UsedAsync(cluster);
        Assert.Equal("+OK\n", client.Ask("FLUSHALL"));
        for (int key = 0; key < keys; key += 13)
            Assert.Equal(":0\n", client.Ask("EXISTS", $"c{key}"));
        Assert.Equal(":0\n", client.Ask("DBSIZE"));
        // Not all of it: logs go by parts.
        await Eventually.Async(
            async () => await SiloMemory.UsedAsync(cluster) < used - (8 << 20),
            "the silo has its room back",
            () => server.Said
        );
    }

    // A list, a set, a hash and a sorted set by turns.
    private static string[] Command(int key, int each, string text) =>
        [
            (key % 4) switch
            {
                0 => "RPUSH",
                1 => "SADD",
                2 => "HSET",
                _ => "ZADD",
            },
            $"c{key}",
            .. Enumerable
                .Range(0, each)
                .SelectMany(i =>
                    (key % 4) switch
                    {
                        2 => (string[])[$"f{i}", $"{key}-{i}-{text}"],
                        3 => [$"{i}", $"{key}-{i}-{text}"],
                        _ => [$"{key}-{i}-{text}"],
                    }
                ),
        ];

    private static void Check(RespConnection client, int keys, int each, string text)
    {
        for (int key = 0; key < keys; key += 13)
        {
            int i = key % each;
            string element = $"{key}-{i}-{text}";
            Assert.Equal(
                $":{each}\n",
                client.Ask(
                    (key % 4) switch
                    {
                        0 => "LLEN",
                        1 => "SCARD",
                        2 => "HLEN",
                        _ => "ZCARD",
                    },
                    $"c{key}"
                )
            );
            string found = (key % 4) switch
            {
                0 => client.Ask("LINDEX", $"c{key}", $"{i}"),
                1 => client.Ask("SISMEMBER", $"c{key}", element),
                2 => client.Ask("HGET", $"c{key}", $"f{i}"),
                _ => client.Ask("ZSCORE", $"c{key}", element),
            };
            Assert.Equal(
                (key % 4) switch
                {
                    1 => ":1\n",
                    3 => $"${i.ToString(CultureInfo.InvariantCulture).Length}\n{i}\n",
                    _ => $"${element.Length}\n{element}\n",
                },
                found
            );
        }
    }

    // In batches: the server answers them at once.
    private static async Task FillAsync(RespConnection client, int count, Func<int, string[]> command, string expected)
    {
        const int batch = 50;
        for (int from = 0; from < count; from += batch)
        {
            int until = Math.Min(count, from + batch);
            var all = new StringBuilder();
            for (int i = from; i < until; i++)
                all.Append(RespConnection.Form(command(i)));
            Task writing = Task.Run(() => client.Write(all.ToString()));
            for (int i = from; i < until; i++)
                Assert.Equal(expected, client.Read());
            await writing;
        }
    }
}
