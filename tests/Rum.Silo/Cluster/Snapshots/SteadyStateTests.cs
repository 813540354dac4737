using System.Diagnostics;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Recovery;

/// <summary>
/// Silos leak nothing while programs, segments and snapshots come and go. <c>make soak</c> runs this for 30 minutes,
/// and RUM_STEADY_MINUTES sets another duration. Otherwise a few rounds check only that nothing is left behind.
/// </summary>
[Trait("processes", "new")]
public sealed class SteadyStateTests
{
    private const int Silos = 3,
        RoundsMin = 3;
    private const long MiB = 1 << 20;

    // It limits the load; nothing depends on it.
    private static readonly TimeSpan RoundEvery = TimeSpan.FromSeconds(2);

    [Fact]
    [Trait("kind", "long")]
    public async Task Memory_descriptors_and_disk_use_stay_level()
    {
        int minutes = Environment.GetEnvironmentVariable("RUM_STEADY_MINUTES") is { } set
            ? int.Parse(set, null)
            : Soak.Or(0, 30);
        using var directory = new TemporaryDirectory();
        using var cluster = new TestCluster(
            Silos,
            "--snapshot-every",
            "3s",
            "--snapshot-keep",
            "2",
            "--lease-grace",
            "10s"
        )
        {
            Seats = true,
            Memory = "1G",
            CouncilMemory = "1G",
            Transport = "auto",
        };
        var moments = new Moments(NativeProgram.CompileOwn("moments", directory), cluster);
        string worker = NativeProgram.CompileOwn("worker", directory);
        await cluster.StartAllAsync();
        using RemoteCouncil council = cluster.Council();
        await moments.CreateAsync("kept", copies: 2);
        Gauge[] gauges = [.. Enumerable.Range(0, Silos).SelectMany(silo => GaugesOf(cluster, silo))];

        // Only a session's requests are deduplicated when a slow cluster makes them repeat.
        SessionId session = await TestCluster.OpenSessionAsync(council, CouncilMachine.LeaseMsMax);
        int round = 0;
        using var pace = new PeriodicTimer(RoundEvery);
        for (var running = Stopwatch.StartNew(); round < RoundsMin || running.Elapsed.TotalMinutes < minutes; round++)
        {
            await moments.CreateAsync($"brief-{round}", copies: 1 + (round % 2));
            await moments.WriteAsync("kept", 100);
            await RunWorkerAsync(worker, cluster, round);
            await pace.WaitForNextTickAsync(TestContext.Current.CancellationToken);
            var free = new Free(session, default, SegmentKey.FromName($"brief-{round}").Value);
            await TestCluster.DecideAsync(council, new RequestId(session, 0, (uint)round + 1), free);
            await council.AskAsync(new Heartbeat(session), TestContext.Current.CancellationToken);
            Array.ForEach(gauges, static it => it.Samples.Add(it.Read()));
        }

        await TestCluster.DecideAsync(council, default, new CloseSession(session));
        Assert.Equal(Moments.First + (100L * round), await moments.VerifyAsync("kept"));
        await Eventually.Async(
            async () => await cluster.StatusAsync() is { Sessions: 0, Segments: 1 },
            "only the kept segment is left"
        );
        if (minutes == 0)
            return;
        var snapshots = (SnapshotsAnswer)
            await council.AskAsync(new ListSnapshots(), TestContext.Current.CancellationToken);
        ulong last = snapshots.Snapshots.Last(static it => it.State == SnapshotState.Complete).Id;
        string report = $"{round} rounds, {last} snapshots\n{string.Join<Gauge>('\n', gauges)}";
        TestContext.Current.TestOutputHelper!.WriteLine(report);
        Assert.True((long)last > round / 4 && !gauges.Any(static it => it.Grows), report);
    }

    [Fact]
    public void A_leak_is_told_apart_from_warming_up_and_from_a_sawtooth()
    {
        Assert.True(Grows(static round => (round % 100) + (round / 10)));
        Assert.False(Grows(static round => (round % 100) + Math.Min(round, 300)));

        static bool Grows(Func<int, long> value) =>
            new Gauge("", 8, static () => 0) { Samples = [.. Enumerable.Range(0, 900).Select(value)] }.Grows;
    }

    private static async Task RunWorkerAsync(string program, TestCluster cluster, int round)
    {
        using NativeProgram worker = NativeProgram.Start(
            program,
            new()
            {
                ["RUM_MACHINES"] = cluster.Machines,
                ["RUM_CACHE"] = "24M",
                ["RUM_TRANSPORT"] = round % 2 == 0 ? "udp" : "auto",
            }
        );
        await worker.WaitForAsync("ready");
        if (round % 5 == 4)
            await worker.KillAsync();
        else
            Assert.True(await worker.EndAsync() == 0, worker.Output);
    }

    private static Gauge[] GaugesOf(TestCluster cluster, int silo)
    {
        string process = $"/proc/{cluster.Silo(silo).Id}",
            data = cluster.DataOf(silo);
        return
        [
            new($"silo {silo}, private memory", 16 * MiB, () => Status("RssAnon:") << 10),
            new($"silo {silo}, shared memory", 32 * MiB, () => Status("RssShmem:") << 10),
            new($"silo {silo}, threads", 8, () => Status("Threads:")),
            new($"silo {silo}, descriptors", 8, () => Directory.GetFileSystemEntries($"{process}/fd").Length),
            new($"silo {silo}, files", 16, () => Files().Length),
            // The log grows until a checkpoint empties it, which takes about half an hour at this pace.
            new($"silo {silo}, council log bytes", CouncilLeader.CheckpointBytes, () => Bytes(ofLog: true)),
            new($"silo {silo}, other disk bytes", 8 * MiB, () => Bytes(ofLog: false)),
        ];

        // Exists caches the length of a file that retention may delete.
        long Bytes(bool ofLog) =>
            Files().Where(it => it.Name == "log" == ofLog && it.Exists).Sum(static it => it.Length);

        FileInfo[] Files() =>
            [.. Directory.GetFiles(data, "*", SearchOption.AllDirectories).Select(static it => new FileInfo(it))];

        long Status(string field)
        {
            string line = File.ReadLines($"{process}/status")
                .First(it => it.StartsWith(field, StringComparison.Ordinal));
            return long.Parse(line[field.Length..].Replace("kB", ""), null);
        }
    }

    // Compares the medians of the last two thirds of the run. The first third warms up.
    private sealed record Gauge(string Name, long Tolerance, Func<long> Read)
    {
        public List<long> Samples { get; init; } = [];

        public bool Grows => MedianOf(2) > MedianOf(1) + Tolerance;

        public override string ToString() =>
            $"{Name}: {MedianOf(0):N0}, {MedianOf(1):N0}, {MedianOf(2):N0}{(Grows ? " GROWS" : "")}";

        private long MedianOf(int third) =>
            Samples.Skip(third * Samples.Count / 3).Take(Samples.Count / 3).Order().ElementAt(Samples.Count / 6);
    }
}
