using System.Text.Json;
using System.Text.RegularExpressions;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A program and a silo that don't reach each other, in a cluster where everybody else reaches both.</summary>
public sealed class BadLinkTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task Writes_go_on_through_other_silos()
    {
        if (!await OwnNetwork.EnterAsync($"{typeof(BadLinkTests).FullName}.{nameof(Writes_go_on_through_other_silos)}"))
            return;
        using var directory = new TemporaryDirectory();
        using TestCluster cluster = await StartAsync();
        using NativeProgram writer = await StartAsync(cluster, directory, relay: "on");
        int silo = await FollowerAsync(cluster);
        OwnNetwork.Cut(writer.Id, cluster.Address(silo).Port);
        for (int round = 1; round <= 3; round++)
            await FlushesAsync(writer, round);
        // Nobody took the silo out for it.
        Assert.Equal("up", await StateOfAsync(cluster, silo));
        Assert.True(await RelayedAsync(cluster) > 0, "the writes went elsewhere than through other silos");
        await writer.SaysAsync("1 silo is unreachable from this process");
        OwnNetwork.Mend();
        await writer.SaysAsync("all silos are directly reachable again");
        await EndAsync(writer);
    }

    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task Without_a_relay_they_wait_until_the_link_is_back()
    {
        if (
            !await OwnNetwork.EnterAsync(
                $"{typeof(BadLinkTests).FullName}.{nameof(Without_a_relay_they_wait_until_the_link_is_back)}"
            )
        )
            return;
        using var directory = new TemporaryDirectory();
        using TestCluster cluster = await StartAsync();
        using NativeProgram writer = await StartAsync(cluster, directory, relay: "off");
        OwnNetwork.Cut(writer.Id, cluster.Address(await FollowerAsync(cluster)).Port);
        writer.Say("flush");
        // Of a page that it writes, or of one that it reads before it sees the word "flush".
        await Eventually.Async(
            () => Regex.Count(writer.Output, "cannot be written back since|is unavailable since") > 3,
            "complaints for some seconds",
            () => writer.Output
        );
        Assert.Equal(0, Flushes(writer));
        OwnNetwork.Mend();
        await Eventually.Async(() => Flushes(writer) == 1, "the flush ends when the link is back", () => writer.Output);
        Assert.Equal(0, await RelayedAsync(cluster));
        await EndAsync(writer);
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = new TestCluster(3) { Seats = true };
        try
        {
            await cluster.StartAllAsync();
            await Eventually.Async(
                async () =>
                    (await cluster.StatusAsync()).Council.Count(seat => seat.Role != "candidate" && seat.Behind == 0)
                    == 3,
                "a council of three"
            );
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    private static async Task<NativeProgram> StartAsync(TestCluster cluster, TemporaryDirectory directory, string relay)
    {
        var environment = new Dictionary<string, string>
        {
            ["RUM_MACHINES"] = cluster.Machines,
            ["RUM_CACHE"] = "4M",
            ["RUM_COPIES"] = "2",
            ["RUM_RELAY"] = relay,
            ["RUM_START_TIMEOUT"] = "60s",
        };
        NativeProgram writer = NativeProgram.Start(NativeProgram.CompileOwn("replicas", directory), environment);
        try
        {
            await writer.WaitForAsync("filled");
            return writer;
        }
        catch
        {
            writer.Dispose();
            throw;
        }
    }

    // The leader's answers to the program's heartbeats are to come through.
    private static async Task<int> FollowerAsync(TestCluster cluster)
    {
        string leader = (await cluster.StatusAsync()).Council.Single(seat => seat.Role == "leader").Endpoint;
        return Enumerable.Range(0, 3).First(silo => cluster.Address(silo).ToString() != leader);
    }

    private static async Task<string> StateOfAsync(TestCluster cluster, int silo) =>
        (await cluster.StatusAsync()).Silos.Single(it => it.Endpoint == cluster.Address(silo).ToString()).State;

    private static async Task<long> RelayedAsync(TestCluster cluster)
    {
        long relayed = 0;
        for (int silo = 0; silo < 3; silo++)
            relayed += JsonSerializer
                .Deserialize((await cluster.GetAsync(silo, "/stats")).Text, ReportJson.Default.StatsReport)!
                .Counters["rum.silo.relay.answers"];
        return relayed;
    }

    private static int Flushes(NativeProgram writer) =>
        writer.Lines.Count(static line => line.StartsWith("flushed", StringComparison.Ordinal));

    private static async Task FlushesAsync(NativeProgram writer, int number)
    {
        writer.Say("flush");
        await Eventually.Async(
            () => writer.HasExited || Flushes(writer) == number,
            $"flush {number} ends",
            () => writer.Output
        );
        Assert.False(writer.HasExited, writer.Output);
    }

    private static async Task EndAsync(NativeProgram writer)
    {
        writer.Say("stop");
        Assert.True(await writer.ExitAsync() == 0, writer.Output);
        Assert.Contains("lost: 0", writer.Output);
        TestContext.Current.TestOutputHelper?.WriteLine(writer.Output);
    }
}
