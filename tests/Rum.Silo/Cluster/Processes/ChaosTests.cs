using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// <c>make chaos</c>: five silos and four programs as processes, and for a bounded time one fault after the other:
/// kill -9 of any silo and of the one that leads the council, SIGTERM, SIGSTOP, drains, joins, and silos that nobody
/// hears where the network is our own. A fault that can take a copy waits until all copies are there.
/// </summary>
[Trait("processes", "new")]
public sealed partial class ChaosTests
{
    private const int Silos = 5;

    // Only a program with one pager has workers.
    private static readonly (int Pagers, int Workers)[] Programs = [(1, 1), (1, 4), (2, 0), (4, 0)];

    private readonly int _seconds = int.TryParse(
        Environment.GetEnvironmentVariable("RUM_CHAOS_SECONDS"),
        out int seconds
    )
        ? seconds
        : 0;
    private readonly int _seed = int.TryParse(Environment.GetEnvironmentVariable("RUM_CHAOS_SEED"), out int seed)
        ? seed
        : Environment.TickCount & 0xFFFF;
    private readonly bool _busy = Environment.GetEnvironmentVariable("RUM_CHAOS_BUSY") == "yes";
    private readonly StreamWriter _log = OpenLog();
    private readonly Stopwatch _since = Stopwatch.StartNew();

    [Fact]
    public async Task Programs_see_nothing_but_time()
    {
        if (_seconds == 0 || _busy)
            Assert.Skip("it is run by make chaos");
        var random = new Random(_seed);
        Say(
            $"seed {_seed}, {_seconds} s, {Silos} silos, {Programs.Length} programs with the default settings"
                + $"{(OwnNetwork.Inside ? ", partitions by nftables" : ", no partitions: the network is not ours")}"
        );
        using var directory = new TemporaryDirectory();
        string root = directory.File("cluster.key"),
            own = directory.File("web.key");
        await MakeKeysAsync(root, own);
        using var cluster = new TestCluster(Silos)
        {
            HasDefaults = true,
            Seats = true,
            Memory = "512M",
            CouncilMemory = "512M",
            KeyFile = root,
        };
        for (int silo = 0; silo < Silos - 1; silo++)
            cluster.Start(silo);
        for (int silo = 0; silo < Silos - 1; silo++)
            await cluster.ReadyAsync(silo);
        string program = NativeProgram.CompileOwn("replicas", directory);
        string allocator = NativeProgram.CompileOwn("leftovers", directory);
        var clients = new List<NativeProgram>();
        int faults = 0;
        try
        {
            foreach ((int pagers, int workers) in Programs)
            {
                var environment = new Dictionary<string, string>
                {
                    ["RUM_MACHINES"] = cluster.Machines,
                    ["RUM_PAGERS"] = $"{pagers}",
                    ["RUM_WORKERS"] = $"{workers}",
                    ["RUM_CACHE"] = $"{4 * pagers}M",
                    ["RUM_KEY_FILE"] = own,
                };
                clients.Add(NativeProgram.Start(program, environment, $"{_seed + clients.Count}"));
            }
            foreach (NativeProgram client in clients)
                await client.WaitForAsync("filled");
            Say("filled; the last silo joins");
            await StartAsync(cluster, Silos - 1);
            await HealedAsync(cluster, clients);
            for (Stopwatch run = Stopwatch.StartNew(); run.Elapsed.TotalSeconds < _seconds; )
            {
                await FaultAsync(cluster, clients, random, () => AllocateAsync(allocator, cluster, own));
                faults++;
                await HealedAsync(cluster, clients);
                if (faults % 3 == 0)
                    clients[random.Next(clients.Count)].Say("flush");
            }
            Say("calm; the programs look through everything");
            foreach (NativeProgram client in clients)
                client.Say("stop");
            foreach (NativeProgram client in clients)
                Assert.True(await client.ExitAsync(120) == 0, client.Output);
            Assert.Equal(0, (await cluster.TryStatusAsync())!.Shards.Lost);
            string plane = await WholePlaneAsync(cluster);
            Say(
                $"faults={faults} plane={plane} operations={Sum(clients, "operations")} bytes_verified="
                    + $"{Sum(clients, "bytes_verified")} longest_read_stall_ms={Max(clients, "longest_read_stall_ms")} "
                    + $"longest_write_stall_ms={Max(clients, "longest_write_stall_ms")} lost: 0"
            );
        }
        catch (Exception failure)
        {
            foreach (NativeProgram client in clients)
                Say("a program said: " + client.Output);
            for (int silo = 0; silo < Silos; silo++)
                Say($"silo {silo} at {cluster.Address(silo)} said: {cluster.Silo(silo).Errors}");
            Say($"FAILED after {faults} faults, seed {_seed}: {failure.Message}");
            throw;
        }
        finally
        {
            foreach (NativeProgram client in clients)
                client.Dispose();
            await _log.DisposeAsync();
        }
    }

    // Silos have the root key, programs that of a tenant; commands, which read the variable, that of silos.
    private static async Task MakeKeysAsync(string root, string own)
    {
        (int exit, _, string errors) = await RumProcess.RunAsync("key", "init", root);
        Assert.True(exit == 0, errors);
        (exit, string key, errors) = await RumProcess.RunAsync("key", "tenant", "web", "--key-file", root);
        Assert.True(exit == 0, errors);
        await File.WriteAllTextAsync(own, key);
        Environment.SetEnvironmentVariable("RUM_KEY_FILE", root);
    }

    // A new program opens a session, allocates and writes.
    private static async Task AllocateAsync(string program, TestCluster cluster, string key)
    {
        using NativeProgram run = NativeProgram.Start(
            program,
            new()
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_KEY_FILE"] = key,
                ["RUM_CACHE"] = "4M",
            },
            "fill",
            "4"
        );
        Assert.True(await run.ExitAsync() == 0, run.Output);
    }

    // On the Orleans plane, waits until all silos are one Orleans cluster whose grains answer.
    private static async Task<string> WholePlaneAsync(TestCluster cluster)
    {
        SiloPlaneReport?[] planes = [];
        await Eventually.Async(
            async () =>
            {
                planes = [.. ((await cluster.TryStatusAsync())?.Silos ?? []).Select(static silo => silo.Plane)];
                return planes.Length == Silos
                    && planes.All(static plane => plane is { Name: "static" } or { OrleansSilos: Silos, Trouble: "" });
            },
            "one Orleans cluster",
            () => string.Join(", ", planes.AsEnumerable())
        );
        return planes[0]!.Name;
    }

    private async Task FaultAsync(TestCluster cluster, List<NativeProgram> clients, Random random, Func<Task> allocate)
    {
        int leader = await LeaderAsync(cluster),
            silo = random.Next(Silos);
        switch (random.Next(OwnNetwork.Inside ? 8 : 5))
        {
            case 0:
                Say($"SIGTERM of silo {silo}, then it starts again");
                Assert.Equal(0, await cluster.Silo(silo).StopAsync());
                await StartAsync(cluster, silo);
                break;
            case 1:
                await KillAsync(cluster, silo, random, silo == leader ? "kill -9 of the leader," : "kill -9 of");
                break;
            case 2:
                await KillAsync(cluster, leader, random, "kill -9 of the leader,");
                await allocate();
                break;
            case 3:
                int stalled = random.Next(100, 5000);
                Say($"SIGSTOP of silo {silo} for {stalled} ms");
                using (cluster.Silo(silo).Stall())
                    await Task.Delay(stalled);
                break;
            case 4:
                Say($"drain of silo {silo}, then it joins again");
                (int exit, string output, string errors) = await RumProcess.RunAsync(
                    "silo",
                    "drain",
                    cluster.Address(silo).ToString(),
                    "--machines",
                    cluster.Machines
                );
                Assert.True(exit == 0 && output.Contains("safe to stop"), output + errors);
                await cluster.Silo(silo).KillAsync();
                await StartAsync(cluster, silo);
                break;
            case 5:
                int cut = random.Next(100, 5000),
                    side = random.Next(3);
                string[] ways = side switch
                {
                    0 => ["dport"],
                    1 => ["sport"],
                    _ => ["dport", "sport"],
                };
                Say($"silo {silo} cut off for {cut} ms ({string.Join(" and ", ways)})");
                foreach (string way in ways)
                    OwnNetwork.Nft($"add rule {OwnNetwork.Chain} udp {way} {cluster.Address(silo).Port} drop");
                await Task.Delay(cut);
                OwnNetwork.Mend();
                break;
            case 7:
                int blocked = random.Next(100, 5000);
                Say($"a firewall blocks the Orleans port of silo {silo} for {blocked} ms, and a program starts");
                OwnNetwork.Nft($"add rule {OwnNetwork.Chain} tcp dport {cluster.Address(silo).Port} drop");
                await Task.WhenAll(allocate(), Task.Delay(blocked));
                OwnNetwork.Mend();
                break;
            default:
                int apart = random.Next(100, 5000),
                    client = random.Next(clients.Count);
                Say($"program {client} and silo {silo} don't reach each other for {apart} ms");
                OwnNetwork.Cut(clients[client].Id, cluster.Address(silo).Port);
                await Task.Delay(apart);
                OwnNetwork.Mend();
                break;
        }
    }

    private async Task KillAsync(TestCluster cluster, int silo, Random random, string how)
    {
        // Back before anybody misses it, or long after.
        int away = random.Next(2) == 0 ? 0 : random.Next(500, 8000);
        Say($"{how} silo {silo}, back after {away} ms");
        await cluster.Silo(silo).KillAsync();
        await Task.Delay(away);
        await StartAsync(cluster, silo);
    }

    private static async Task StartAsync(TestCluster cluster, int silo)
    {
        cluster.Start(silo);
        await cluster.ReadyAsync(silo);
    }

    private static async Task HealedAsync(TestCluster cluster, List<NativeProgram> clients)
    {
        ClusterReport? last = null;
        await Eventually.Async(
            async () =>
            {
                foreach (NativeProgram client in clients)
                    Assert.False(client.HasExited, client.Output);
                last = await cluster.TryStatusAsync();
                return last is not null && TestCluster.IsWhole(last, Silos);
            },
            "every shard with its copies in sync, and a whole council",
            () => $"{last} {string.Join(", ", last?.Council ?? [])}"
        );
    }

    private static async Task<int> LeaderAsync(TestCluster cluster)
    {
        string endpoint = (await cluster.TryStatusAsync())!.Council.Single(seat => seat.Role == "leader").Endpoint;
        return Enumerable.Range(0, Silos).Single(silo => cluster.Address(silo).ToString() == endpoint);
    }

    private static long Sum(List<NativeProgram> clients, string name) => clients.Sum(client => Number(client, name));

    private static long Max(List<NativeProgram> clients, string name) => clients.Max(client => Number(client, name));

    private static long Number(NativeProgram client, string name)
    {
        Match match = Figure().Matches(client.Output).Last(m => m.Groups[1].Value == name);
        return long.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture);
    }

    private static StreamWriter OpenLog() =>
        Environment.GetEnvironmentVariable("RUM_CHAOS_LOG") is { Length: > 0 } path
            ? new StreamWriter(path, append: true) { AutoFlush = true }
            : StreamWriter.Null;

    private void Say(string line) =>
        _log.WriteLine(
            line.StartsWith("faults=", StringComparison.Ordinal) || line.StartsWith("busy_", StringComparison.Ordinal)
                ? line
                : $"{_since.Elapsed.TotalSeconds, 6:F1} {line}"
        );

    [GeneratedRegex(@"(\w+)=(\d+)")]
    private static partial Regex Figure();
}
