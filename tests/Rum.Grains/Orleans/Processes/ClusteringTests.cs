using System.Diagnostics;
using Microsoft.Extensions.Hosting;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Carrying;
using Rum.Silo.Storage;
using StackExchange.Redis;

namespace Rum.Grains.Tests.Processes;

/// <summary>Membership in Redis and in PostgreSQL, as Debian has them; skipped where they aren't.</summary>
public sealed class ClusteringTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task PostgreSQL_may_go_away_and_come_back()
    {
        string folder = Directory.Exists("/usr/lib/postgresql")
            ? Directory.GetDirectories("/usr/lib/postgresql").Order().LastOrDefault() + "/bin"
            : "/usr/bin";
        string postgres = Find("postgres", folder),
            initdb = Find("initdb", folder),
            psql = Find("psql", "/usr/bin");
        if (Environment.UserName != "root")
            Assert.Skip("not root: PostgreSQL's own user can't be taken on");
        using var directory = new TemporaryDirectory();
        string data = directory.File("data");
        // PostgreSQL refuses to run as root.
        string[] asUser = ["--reuid=postgres", "--regid=postgres", "--clear-groups"];
        await RunAsync("chown", "postgres", directory.Path);
        await RunAsync("setpriv", [.. asUser, initdb, "-D", data, "-A", "trust", "-U", "rum", "--no-sync"]);
        int port = Ports.Free();
        string[] arguments =
        [
            .. asUser,
            postgres,
            "-D",
            data,
            "-p",
            $"{port}",
            "-c",
            "listen_addresses=127.0.0.1",
            "-k",
            directory.Path,
            "-c",
            "fsync=off",
        ];
        using Server first = await Server.StartAsync("setpriv", arguments, "ready to accept connections");
        await RunAsync(
            psql,
            "-h",
            "127.0.0.1",
            "-p",
            $"{port}",
            "-U",
            "rum",
            "-d",
            "postgres",
            "-v",
            "ON_ERROR_STOP=1",
            "-q",
            "-f",
            Path.Combine(Repository.Root, "eng", "sql", "orleans-membership.sql")
        );
        await using var silos = new OrleansProcesses(
            2,
            "--clustering",
            "adonet",
            "--connection",
            $"Host=127.0.0.1;Port={port};Username=rum;Database=postgres"
        );
        await silos.StartAsync();
        await TableGoesAwayAsync(silos, first, () =>
            Server.StartAsync("setpriv", arguments, "ready to accept connections")
        );
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Redis_may_go_away_and_come_back_and_clusters_that_share_it_stay_apart()
    {
        string redis = Find("redis-server", "/usr/bin");
        using var directory = new TemporaryDirectory();
        int port = Ports.Free();
        string[] arguments =
        [
            "--port",
            $"{port}",
            "--bind",
            "127.0.0.1",
            "--dir",
            directory.Path,
            "--appendonly",
            "yes",
            "--save",
            "",
        ];
        using Server first = await Server.StartAsync(redis, arguments, "Ready to accept connections");
        string[] table = ["--clustering", "redis", "--connection", $"127.0.0.1:{port},abortConnect=false"];
        await using var born = new OrleansProcesses(2, table);
        await using (var before = new OrleansProcesses(1, table))
        {
            BornBefore(before.Cluster.Data);
            await Task.WhenAll(born.StartAsync(), before.StartAsync());
            await StayApartAsync(born, before, port);
            await using var other = new OrleansProcesses(1, table);
            BornBefore(other.Cluster.Data);
            other.Cluster.Start(0);
            await other
                .Cluster.Silo(0)
                .WaitForErrorAsync(
                    "Orleans failed to start: the membership table contains silos of another RUM cluster"
                );
        }
        await TableGoesAwayAsync(born, first, () => Server.StartAsync(redis, arguments, "Ready to accept connections"));
    }

    [Fact]
    public async Task A_host_that_fails_late_in_its_start_is_ended_and_the_next_one_joins()
    {
        Assert.SkipUnless(Soak.Runs, "Orleans tries for a minute to write to the missing table: make soak");
        string redis = Find("redis-server", "/usr/bin");
        int port = Ports.Free();
        string connection = $"127.0.0.1:{port},connectTimeout=500,connectRetry=0";
        await using var silos = new OrleansProcesses(
            1,
            ["--clustering", "redis", "--connection", connection, "--log-level", "debug"]
        );
        silos.Cluster.Start(0);
        await silos.Cluster.Silo(0).WaitForErrorAsync("Orleans failed to start");
        using Server table = await Server.StartAsync(
            redis,
            ["--port", $"{port}", "--bind", "127.0.0.1", "--save", ""],
            "Ready to accept connections"
        );
        await silos.Cluster.Silo(0).WaitForErrorAsync("Orleans has joined its cluster");
        Assert.DoesNotContain("the Orleans host did not stop in time", silos.Cluster.Silo(0).Errors);
    }

    private static async Task StayApartAsync(OrleansProcesses born, OrleansProcesses before, int port)
    {
        // What silos of before look for is the table's old name, as programs do that find their gateways there.
        IClusterClient found = await before.ConnectAsync(client =>
            client.UseRedisClustering(options =>
                options.ConfigurationOptions = ConfigurationOptions.Parse($"127.0.0.1:{port}")
            )
        );
        GrainCalls[] calls = [await born.CallsAsync(), new GrainCalls(found, Eventually.Patience)];
        UInt128 key = SegmentKey.FromName("of two clusters").Value;
        SessionId[] sessions = new SessionId[2];
        for (int i = 0; i < 2; i++)
        {
            sessions[i] = (
                (SessionResult)
                    (await calls[i].DecideAsync(default, new OpenSession(key, "", "shared", 600_000), default)).Result
            ).Session;
            Result made = (
                await calls[i]
                    .DecideAsync(
                        new RequestId(sessions[i], 0, 1),
                        new Allocate(sessions[i], key, 4096, 1, SegmentFlags.None, default),
                        default
                    )
            ).Result;
            Assert.True(made.Error == RumError.None, made.Message);
        }
        // Each has one of its own: what the first frees the second still has.
        for (int i = 0; i < 2; i++)
        {
            Result freed = (
                await calls[i]
                    .DecideAsync(new RequestId(sessions[i], 0, 2), new Free(sessions[i], default, key), default)
            ).Result;
            Assert.True(freed.Error == RumError.None, freed.Message);
        }
        await Eventually.Async(async () => await born.ActiveAsync(0) >= 2, "the first silo sees the second");
        Assert.Equal((2, 1), (await born.ActiveAsync(0), await before.ActiveAsync(0)));
    }

    // As commit fe1bac8 made them, with a random id.
    private static void BornBefore(string data)
    {
        var cluster = Guid.NewGuid();
        CouncilStore.Enroll(data, cluster, 1);
        using CouncilStore store = CouncilStore.Open(data, static _ => { });
        store.Replace(0, CouncilStore.Newborn(cluster, 1, store.Seat), []);
    }

    // What was there goes on without the table; a silo that starts meanwhile serves pages and joins when the table is
    // back.
    private static async Task TableGoesAwayAsync(OrleansProcesses silos, Server table, Func<Task<Server>> restart)
    {
        Worker worker = await Worker.StartAsync(await silos.CallsAsync(), "table");
        await worker.GoesOnAsync();
        await table.KillAsync();
        await worker.GoesOnAsync(20);
        Assert.Equal(2, (await silos.Cluster.StatusAsync()).Silos.Count(s => s.State == "up"));
        using Server back = await restart();
        await worker.GoesOnAsync();
        Assert.Equal(0, await silos.Cluster.Silo(1).StopAsync());
        silos.Cluster.Start(1);
        await silos.Cluster.ReadyAsync(1);
        await worker.GoesOnAsync();
        await worker.StopAsync();
    }

    private static string Find(string program, string folder)
    {
        string path = Path.Combine(folder, program);
        Needs.Installed(File.Exists(path), path);
        return path;
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true }
        )!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        string errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {errors}{await output}");
    }

    private sealed class Server(string program, string[] arguments)
        : TestProcess(program, arguments, new Dictionary<string, string>())
    {
        /// <summary>
        /// Starts it until it is ready: the helpers of one that was killed may hold its files for a moment.
        /// </summary>
        public static async Task<Server> StartAsync(string program, string[] arguments, string ready)
        {
            Server server = new(program, arguments);
            await Eventually.Async(
                () =>
                {
                    if (server.Said.Contains(ready))
                        return true;
                    if (!server.HasExited)
                        return false;
                    server.Dispose();
                    server = new Server(program, arguments);
                    return false;
                },
                $"{program} is ready",
                () => server.Said
            );
            return server;
        }
    }
}
