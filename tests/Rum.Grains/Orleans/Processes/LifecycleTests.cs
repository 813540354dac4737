using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Rum.Grains.Tests.Processes;

/// <summary>Who notices that a C program sends no heartbeats.</summary>
public sealed class LifecycleTests : IDisposable
{
    private const string Suspected = "sent no heartbeat for its whole lease",
        Expired = "expired:";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task With_default_settings_the_grain_gets_the_heartbeats_and_marks_a_paused_program_unresponsive()
    {
        using var cluster = new TestCluster(2) { Seats = true };
        await cluster.StartAllAsync();
        using NativeProgram program = await StartAsync(cluster, lease: null);
        await Eventually.Async(
            async () => await CounterAsync(cluster, 1, "rum.grains.session.heartbeat") >= 3,
            "heartbeats reach a grain that is not on the leader"
        );
        _ = program.Stall();

        Assert.Equal("its grain", await ProposerAsync(cluster, Suspected));
        JsonNode usage = await UsageAsync(cluster, static it => $"{it["programs"]![0]!["state"]}" == "unresponsive");
        Assert.InRange((long)usage["programs"]![0]!["freed_in_seconds"]!, 3500, 3600);
        Assert.NotEqual(0, (long)usage["memory"]!["program_bytes"]!);
        await Eventually.Async(
            async () => await CounterAsync(cluster, 1, "rum.grains.session.suspect") == 1,
            "the grain counts its suspicion"
        );
    }

    [Theory]
    [InlineData(true, "its grain")]
    [InlineData(false, "the leader")]
    public async Task With_a_short_grace_a_paused_program_loses_only_its_anonymous_memory(bool orleans, string proposer)
    {
        using var cluster = new TestCluster(1, "--lease-grace", "2s");
        using var blocker = new TcpListener(cluster.Address(0));
        if (!orleans)
            blocker.Start();
        cluster.Start(0);
        await cluster.Silo(0).WaitForErrorAsync(orleans ? "Orleans has joined" : "Orleans failed to start");
        using NativeProgram program = await StartAsync(cluster, lease: "3s");
        await UsageAsync(cluster, it =>
            it["programs"]![0]!["paging"] is not null
            && $"{it["programs"]![0]!["watched_by"]}" == (orleans ? "grain" : "leader")
        );
        _ = program.Stall();

        Assert.Equal(proposer, await ProposerAsync(cluster, Suspected));
        Assert.Equal(proposer, await ProposerAsync(cluster, Expired));
        await UsageAsync(cluster, static it =>
            (long)it["memory"]!["data_bytes"]! is > 0 and var named && (long)it["memory"]!["allocated_bytes"]! == named
        );
    }

    private static async Task<string> ProposerAsync(TestCluster cluster, string step)
    {
        await cluster.Silo(0).WaitForErrorAsync(step);
        return Regex.Match(cluster.Silo(0).Errors, $@"session \d+ {step}.*\(proposed by (.*)\)").Groups[1].Value;
    }

    private static async Task<long> CounterAsync(TestCluster cluster, int silo, string name) =>
        await cluster.GetAsync(silo, "/stats") is (HttpStatusCode.OK, var text)
            ? (long?)JsonNode.Parse(text)!["counters"]![name] ?? 0
            : 0;

    private static async Task<JsonNode> UsageAsync(TestCluster cluster, Func<JsonNode, bool> condition)
    {
        JsonNode? usage = null;
        await Eventually.Async(
            async () =>
                await cluster.GetAsync(0, "/rum/api/usage") is (HttpStatusCode.OK, var text)
                && condition(usage = JsonNode.Parse(text)!),
            "the report changes",
            () => $"{usage}"
        );
        return usage!;
    }

    private async Task<NativeProgram> StartAsync(TestCluster cluster, string? lease)
    {
        string source = Path.Combine(Repository.Root, "apps", "samples", "demo", "demo.c");
        var environment = new Dictionary<string, string> { ["RUM_MACHINES"] = cluster.Machines };
        if (lease is not null)
            environment["RUM_LEASE"] = lease;
        var program = NativeProgram.Start(NativeProgram.Compile(source, _directory), environment, "hold");
        await program.WaitForAsync("holding");
        return program;
    }
}
