using System.Diagnostics;
using System.Net.Sockets;

namespace Rum.Tests;

/// <summary>Servers that share the keys, put together by the real redis-cli.</summary>
public sealed class ClusterTests(SharedSilo silo)
{
    private const string Expiry = "4000000000600";

    private readonly Guid _run = Guid.NewGuid();

    [Fact]
    [Trait("kind", "long")]
    public async Task A_spare_takes_over_what_a_dead_server_had()
    {
        using KvsProcess first = await ServeAsync("one"),
            second = await ServeAsync("two"),
            third = await ServeAsync("three");
        await RunCliAsync("create", $"127.0.0.1:{first.Port}", $"127.0.0.1:{second.Port}", $"127.0.0.1:{third.Port}");
        using KvsProcess spare = KvsProcess.Start([.. Arguments("two"), "--standby"]);
        await spare.SaysAsync("standing by");

        // One client that goes where it is sent, and says again what wasn't acknowledged.
        int acknowledged = 0;
        using var stop = new CancellationTokenSource();
        Task writing = Task.Run(() =>
        {
            for (int i = 0; !stop.IsCancellationRequested; Volatile.Write(ref acknowledged, ++i))
            {
                while (Ask(first.Port, "SET", $"key{i}", $"{i}") != "+OK\n")
                    Thread.Sleep(10);
            }
        });
        await Eventually.Async(() => Volatile.Read(ref acknowledged) > 200, "writes to all servers");
        await second.KillAsync();
        await spare.SaysAsync("serves at");
        int then = Volatile.Read(ref acknowledged);
        await Eventually.Async(
            () => Volatile.Read(ref acknowledged) > then + 200,
            "writes go on",
            () => Ask(first.Port, "CLUSTER", "NODES") + spare.Errors
        );
        await stop.CancelAsync();
        await writing;
        for (int i = 0; i < acknowledged; i++)
            Assert.Equal($"${$"{i}".Length}\n{i}\n", Ask(first.Port, "GET", $"key{i}"));
        using var taken = new RespConnection(spare.Port);
        Assert.NotEqual(":0\n", taken.Ask("DBSIZE"));
        Assert.Equal("+OK\n+OK\n", taken.Ask("SAVE") + taken.Ask("SAVE"));
        await spare.KillAsync();
        Assert.DoesNotContain("outdated checkpoint", spare.Said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Slots_move_with_their_keys()
    {
        const int slots = 8;
        using KvsProcess first = await ServeAsync("one"),
            second = await ServeAsync("two"),
            third = await ServeAsync("three");
        await RunCliAsync("create", $"127.0.0.1:{first.Port}", $"127.0.0.1:{second.Port}", $"127.0.0.1:{third.Port}");
        string[] keys =
        [
            .. Enumerable.Range(0, 100_000).Select(static i => $"key{i}").Where(static key => Slot(key) < 2 * slots),
        ];
        await Eventually.Async(
            () => Ask(first.Port, "SET", "a", "1") == "+OK\n" && Ask(first.Port, "SET", "b", "1") == "+OK\n",
            "all slots are served"
        );
        foreach (string key in keys)
            Assert.Equal("+OK\n", Ask(first.Port, "SET", key, $"of {key}"));

        int inFirst = keys.Count(static key => Slot(key) == 0);
        Assert.Equal($":{inFirst}\n", Ask(first.Port, "CLUSTER", "COUNTKEYSINSLOT", "0"));
        Assert.StartsWith("*2\n", Ask(first.Port, "CLUSTER", "GETKEYSINSLOT", "0", "2"), StringComparison.Ordinal);

        // The first ones that a server has are moved.
        string[] ids =
        [
            .. ((KvsProcess[])[first, second]).Select(static server =>
                Ask(server.Port, "CLUSTER", "MYID").Split('\n')[1]
            ),
        ];
        string[] collections = MoveCollections(first.Port, second.Port, ids, keys.First(static key => Slot(key) == 0));
        await RunCliAsync(
            "reshard",
            $"127.0.0.1:{first.Port}",
            "--cluster-from",
            ids[0],
            "--cluster-to",
            ids[1],
            "--cluster-slots",
            $"{slots}"
        );
        string[] moved = [.. keys.Where(static key => Slot(key) < slots)];
        foreach (string key in keys)
            Assert.Equal(Value(key), Ask(third.Port, "GET", key));
        Check(second.Port);

        // What came with them is stored.
        await second.KillAsync();
        using KvsProcess again = KvsProcess.Start(Arguments("two"));
        await again.SaysAsync("serves at");
        Check(again.Port);

        void Check(int port)
        {
            using var client = new RespConnection(port);
            foreach (string key in moved)
                Assert.Equal(Value(key), client.Ask("GET", key));
            Assert.All(collections, key => Assert.Equal($":{Expiry}\n", client.Ask("PEXPIRETIME", key)));
            Assert.StartsWith(
                "-MOVED",
                client.Ask("GET", keys.First(static key => Slot(key) >= slots)),
                StringComparison.Ordinal
            );
            const string get = "return redis.call('GET', KEYS[1])";
            string elsewhere = keys.First(static key => Slot(key) >= slots);
            Assert.Equal(Value(moved[0]), client.Ask("EVAL", get, "1", moved[0]));
            Assert.StartsWith("-MOVED", client.Ask("EVAL", get, "1", elsewhere), StringComparison.Ordinal);
            Assert.Equal(":1\n", client.Ask("EVAL", "return #ARGV", "0", elsewhere));
            const string getOther = "return redis.call('GET', ARGV[1])";
            Assert.Contains("non local key", client.Ask("EVAL", getOther, "0", elsewhere));
            string otherSlot = moved.First(key => Slot(key) != Slot(moved[0]));
            Assert.Equal(Value(otherSlot), client.Ask("EVAL", getOther, "1", moved[0], otherSlot));
            Assert.Contains("same slot", client.Ask("EVAL", $"#!lua\n{getOther}", "1", moved[0], otherSlot));
            Assert.Contains("no-cluster", client.Ask("EVAL", "#!lua flags=no-cluster\nreturn 1", "0"));
        }

        static string Value(string key) => $"${key.Length + 3}\nof {key}\n";
    }

    // Moves two keys of slot 0 ahead of the rest, and works on them meanwhile. Returns them; they expire.
    private static string[] MoveCollections(int fromPort, int toPort, string[] ids, string tag)
    {
        using RespConnection from = new(fromPort),
            to = new(toPort);
        string[] keys = [$"{{{tag}}}stream", $"{{{tag}}}set"];
        from.Ask("XADD", keys[0], "1", "a", "1");
        from.Ask("SADD", keys[1], "a", "b");
        Assert.All(keys, key => Assert.Equal(":1\n", from.Ask("PEXPIREAT", key, Expiry)));
        Assert.Equal("+OK\n", to.Ask("CLUSTER", "SETSLOT", "0", "IMPORTING", ids[0]));
        Assert.Equal("+OK\n", from.Ask("CLUSTER", "SETSLOT", "0", "MIGRATING", ids[1]));
        Assert.Equal("+OK\n", from.Ask(["MIGRATE", "127.0.0.1", $"{toPort}", "", "0", "60000", "KEYS", .. keys]));
        string[][] commands =
        [
            ["XADD", keys[0], "2", "a", "2"],
            ["XLEN", keys[0]],
            ["DUMP", keys[0]],
            ["SPOP", keys[1]],
            ["SSCAN", keys[1], "0"],
            ["COPY", keys[1], keys[0]],
        ];
        foreach (string[] command in commands)
        {
            Assert.StartsWith("-ASK", from.Ask(command));
            Assert.StartsWith("-MOVED", to.Ask(command));
            Assert.Matches("^\\+OK\n[^-]", to.Ask("ASKING") + to.Ask(command));
        }
        Assert.Equal("+OK\n", to.Ask("CLUSTER", "SETSLOT", "0", "STABLE"));
        Assert.Equal("+OK\n", from.Ask("CLUSTER", "SETSLOT", "0", "STABLE"));
        return keys;
    }

    private static async Task RunCliAsync(params string[] arguments)
    {
        const string cli = "/usr/bin/redis-cli";
        Needs.Installed(File.Exists(cli), "redis-tools");
        using Process process = Process.Start(cli, ["--cluster", .. arguments, "--cluster-yes"]);
        // It waits for ever for a server that has ended.
        using var patience = new CancellationTokenSource(Eventually.Patience);
        await using (patience.Token.Register(process.Kill))
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, process.ExitCode);
    }

    // As Redis's cluster specification has it: CRC-16/XMODEM.
    private static int Slot(string key)
    {
        int crc = 0;
        foreach (char letter in key)
        {
            crc ^= letter << 8;
            for (int bit = 0; bit < 8; bit++)
                crc = (crc & 0x8000) != 0 ? ((crc << 1) ^ 0x1021) & 0xFFFF : (crc << 1) & 0xFFFF;
        }
        return crc % 16384;
    }

    private string[] Arguments(string name) =>
        ["--machines", silo.Machines, "--memory", "32M", "--cluster", "--name", $"{name} {_run}", "--commit", "each"];

    private async Task<KvsProcess> ServeAsync(string name)
    {
        KvsProcess server = KvsProcess.Start(Arguments(name));
        await server.SaysAsync("serves at");
        return server;
    }

    private static string Ask(int port, params string[] command)
    {
        try
        {
            using var client = new RespConnection(port);
            string reply = client.Ask(command);
            return reply.StartsWith("-MOVED", StringComparison.Ordinal)
                ? Ask(int.Parse(reply.AsSpan(reply.LastIndexOf(':') + 1)), command)
                : reply;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return e.Message;
        }
    }
}
