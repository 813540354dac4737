using System.Text.Json;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A silo that starts again learns from its own snapshot what hasn't changed since.</summary>
public sealed class RecallTests
{
    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task What_a_snapshot_has_of_unchanged_pages_is_not_fetched()
    {
        using var directory = new TemporaryDirectory();
        string program = NativeProgram.CompileOwn("ordered", directory);
        using var cluster = new TestCluster(3) { Seats = true };
        await cluster.StartAllAsync();
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = cluster.Machines,
            ["RUM_CACHE"] = "8M",
            ["RUM_TRANSPORT"] = "udp",
        };
        using NativeProgram writer = NativeProgram.Start(program, environment, "write");
        await writer.WaitForAsync("goes on");
        await HealedAsync(cluster);
        (int exit, _, string errors) = await WarmRum.RunAsync(
            "snapshot",
            "create",
            "kept",
            "--machines",
            cluster.Machines
        );
        Assert.True(exit == 0, errors);

        // One that has no page alone; what the program goes on to write is newer than the snapshot.
        int silo = (await TogetherAsync(cluster))[0];
        await cluster.Silo(silo).KillAsync();
        cluster.Start(silo);
        await cluster.ReadyAsync(silo);
        await HealedAsync(cluster);
        Dictionary<string, long> counters = await CountersAsync(cluster, silo);
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"learned {counters["rum.silo.pages.learned"]}, of them recalled {counters["rum.silo.pages.recalled"]}"
        );
        Assert.InRange(counters["rum.silo.pages.recalled"], 500, counters["rum.silo.pages.learned"]);
        writer.Say("enough");
        Assert.Equal(0, await writer.EndAsync());

        // Now it alone has what it shared with another one. Not with that which has the segment with one copy; what the
        // program had for itself goes with it.
        int other = -1;
        await Eventually.Async(
            async () => (other = (await TogetherAsync(cluster)).FirstOrDefault(it => it != silo, -1)) >= 0,
            "two silos that have nothing alone"
        );
        await cluster.Silo(other).KillAsync();
        environment["RUM_FAULT_TIMEOUT"] = "2";
        using NativeProgram reader = NativeProgram.Start(program, environment, "verify");
        await reader.ExitAsync();
        Assert.Contains("ordered: 20480 pages right, 0 wrong, 0 lost", reader.Output);
        Assert.Contains("order: 32 pairs, 0 broken", reader.Output);
    }

    private static async Task<int[]> TogetherAsync(TestCluster cluster)
    {
        string[] without =
        [
            .. (await cluster.StatusAsync())
                .Silos.Where(static silo => silo.ShardsAlone == 0)
                .Select(static silo => silo.Endpoint),
        ];
        return [.. Enumerable.Range(0, 3).Where(silo => without.Contains(cluster.Address(silo).ToString()))];
    }

    private static async Task<Dictionary<string, long>> CountersAsync(TestCluster cluster, int silo) =>
        new(
            JsonSerializer
                .Deserialize((await cluster.GetAsync(silo, "/stats")).Text, ReportJson.Default.StatsReport)!
                .Counters
        );

    private static async Task HealedAsync(TestCluster cluster)
    {
        ClusterReport? last = null;
        await Eventually.Async(
            async () =>
                (last = await cluster.StatusAsync()) is { Shards: { Incomplete: 0, Learning: 0 } }
                && last.Council.Count(static seat => seat.Role != "candidate" && seat.Behind == 0) == 3,
            "every shard with its copies in sync, and a whole council",
            () => $"{last?.Shards}"
        );
    }
}
