using System.Text;
using Rum.KeyValue.Dumps;

namespace Rum.Tests;

/// <summary>Values travel between Debian's redis-server and this server, in all of Redis's encodings.</summary>
public sealed class DumpTests(DumpTests.Servers servers) : IClassFixture<DumpTests.Servers>, IDisposable
{
    private static readonly string[] s_numbers =
    [
        .. "0 127 128 -1 -4096 4095 4096 -32768 8388607 -8388609 2147483648 -9223372036854775808".Split(' '),
    ];
    private static readonly string[] s_texts = [.. ((int[])[0, 63, 64, 4095, 4096, 20_000]).Select(Text)];
    private static readonly string[] s_many = [.. Enumerable.Range(0, 1500).Select(static i => $"member:{i}")];

    private static readonly string[][] s_values =
    [
        .. s_numbers.Concat(s_texts).Select((text, i) => (string[])["SET", $"string{i}", text]),
        ["SET", "compressible", string.Concat(Enumerable.Repeat("{\"a\":1},", 300)), "PXAT", "4000000000000"],
        ["RPUSH", "list", .. s_numbers, .. s_texts, .. s_many],
        ["SADD", "short integers", "1", "-2"],
        ["SADD", "integers", .. s_numbers],
        ["SADD", "set", .. s_texts, .. s_many],
        ["HSET", "small hash", .. s_numbers],
        ["HSET", "hash", .. s_texts, .. s_many],
        ["ZADD", "small zset", "1.5", "a", "-inf", "b", "inf", "c", "-7", "12"],
        ["ZADD", "zset", .. s_many.SelectMany((member, i) => (string[])[$"{i}.25", member])],
        ["XADD", "stream", "5-3", .. s_texts, .. s_numbers],
        ["XADD", "empty stream", "MAXLEN", "0", "18446744073709551615-7", "a", "1"],
        ["XADD", "long stream", "1-1", "usual", "field"],
    ];

    // In several blocks, with falling sequence numbers, other fields, and an entry that Redis only marks as deleted.
    private static readonly string[][] s_entries =
    [
        .. Enumerable
            .Range(2, 250)
            .Select(static i =>
                (string[])["XADD", "long stream", $"{i}-{999 - i}", i % 3 == 0 ? "other" : "usual", $"{i}"]
            ),
        ["XDEL", "long stream", "7-992"],
    ];

    private readonly RespConnection _redis = new(servers.Redis.Port),
        _ours = new(servers.Ours.Port);

    [Fact]
    public void Migrate_moves_every_value_there_and_back()
    {
        string digest = Fill();
        string[] keys = [.. s_values.Select(static value => value[1])];
        Assert.Equal(
            "+OK\n",
            _redis.Ask(["MIGRATE", "127.0.0.1", $"{servers.Ours.Port}", "", "0", "60000", "KEYS", .. keys])
        );
        Assert.Equal(":0\n", _redis.Ask("DBSIZE"));
        string[] back = ["MIGRATE", "127.0.0.1", $"{servers.Redis.Port}", "", "0", "60000"];
        Assert.Equal("+OK\n", _ours.Ask([.. back, "COPY", "KEYS", .. keys]));
        Assert.StartsWith("-ERR Target instance replied with error: BUSYKEY", _ours.Ask([.. back, "KEYS", .. keys]));
        Assert.Equal("+OK\n", _ours.Ask([.. back, "REPLACE", "KEYS", .. keys]));
        Assert.Equal("+NOKEY\n", _ours.Ask([.. back, "KEYS", .. keys]));
        Assert.Equal(digest, _redis.Ask("DEBUG", "DIGEST"));
    }

    [Fact]
    public async Task A_file_of_Redis_is_imported_and_exported_and_a_damaged_one_changes_nothing()
    {
        Fill();
        _redis.Ask("MOVE", "hash", "2");
        string digest = _redis.Ask("DEBUG", "DIGEST"),
            file = Path.Combine(_redis.Ask("CONFIG", "GET", "dir").Split('\n')[4], "dump.rdb");
        Assert.Equal("+OK\n", _redis.Ask("SAVE"));
        byte[] bytes = await File.ReadAllBytesAsync(file);
        await File.WriteAllBytesAsync($"{file}.cut", bytes[..^3]);
        Assert.Contains($"at offset {bytes.Length - 8}:", await RunAsync(1, "import", $"{file}.cut"));
        Assert.Equal(":0\n", _ours.Ask("DBSIZE"));

        await RunAsync(0, "import", file);
        Assert.Contains("add --replace", await RunAsync(1, "import", file));
        Assert.Equal(":4000000000000\n", _ours.Ask("PEXPIRETIME", "compressible"));
        File.Delete(file);
        await RunAsync(0, "export", file);
        Assert.Equal("+OK\n", _redis.Ask("DEBUG", "RELOAD", "NOSAVE"));
        Assert.Equal(digest, _redis.Ask("DEBUG", "DIGEST"));
    }

    [Fact]
    public void A_damaged_payload_is_refused_or_read_as_some_value()
    {
        Fill();
        var random = new Random(1);
        int refused = 0;
        foreach (string[] value in s_values)
        {
            string reply = _redis.Ask("DUMP", value[1]);
            byte[] payload = Encoding.Latin1.GetBytes(reply[(reply.IndexOf('\n') + 1)..^1]);
            for (int i = 0; i < 100; i++)
            {
                byte[] damaged = [.. payload];
                damaged[random.Next(Math.Min(damaged.Length, 60))] ^= (byte)random.Next(1, 256);
                Assert.False(DumpPayload.IsIntact(damaged));
                Exception? error = Record.Exception(() => DumpPayload.Read(damaged));
                Assert.True(error is null or InvalidDataException, $"{value[1]}: {error}");
                refused += error is null ? 0 : 1;
            }
        }
        Assert.True(refused > 100, $"{refused} were refused");
    }

    public void Dispose()
    {
        _redis.Dispose();
        _ours.Dispose();
    }

    private static string Text(int length)
    {
        byte[] bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return Encoding.Latin1.GetString(bytes);
    }

    private string Fill()
    {
        Assert.Equal("+OK\n+OK\n", _ours.Ask("FLUSHALL") + _redis.Ask("FLUSHALL"));
        Assert.All([.. s_values, .. s_entries], value => Assert.NotEqual('-', _redis.Ask(value)[0]));
        string digest = _redis.Ask("DEBUG", "DIGEST");
        Assert.StartsWith("+", digest);
        return digest;
    }

    private async Task<string> RunAsync(int exit, params string[] words)
    {
        using KvsProcess client = KvsProcess.StartClient(servers.Ours.Port, words);
        Assert.True(await client.ExitAsync() == exit, client.Errors);
        return client.Errors;
    }

    /// <summary>DEBUG DIGEST compares all keys, values and expiries at once.</summary>
    public sealed class Servers(SharedSilo silo) : ComparisonTests.Servers(silo)
    {
        protected override string[] RedisOptions => ["--enable-debug-command", "local"];
    }
}
