using System.Diagnostics;

namespace Rum.Tests;

/// <summary>Servers and silos that are killed under load.</summary>
public sealed class KillTests(SharedSilo silo, ITestOutputHelper output)
{
    private const int Clients = 8;

    // What --commit 100ms may lose on a machine with other things to do: the commit itself takes its time.
    private static readonly TimeSpan LostMax = TimeSpan.FromSeconds(3);

    // Those of the second write for seconds.
    private static TimeSpan Pause(string commit) =>
        Soak.Runs || commit == "each" ? default : TimeSpan.FromMilliseconds(3);

    [Theory]
    [InlineData("each"), SoakData("100ms")]
    [Trait("kind", "long")]
    public async Task A_killed_server_has_what_it_promised(string commit)
    {
        using var cluster = new TestCluster(2)
        {
            CouncilMemory = $"{Soak.Or(256, 2048)}M",
            Memory = $"{Soak.Or(256, 2048)}M",
        };
        await cluster.StartAllAsync();
        KvsProcess server = await KvsProcess.ServeAsync(cluster, "--commit", commit);
        try
        {
            for (int kill = 0; kill < Soak.Or(1, 20); kill++)
            {
                long first = Stopwatch.GetTimestamp();
                var writers = new Writers(server.Port, Clients, $"{commit}{kill}", Pause(commit));
                await Eventually.Async(() => Task.FromResult(writers.Count > 2000), "2,000 writes", () => server.Said);
                if (commit != "each")
                    await Eventually.Async(
                        () => Task.FromResult(Stopwatch.GetElapsedTime(first) > LostMax * 1.5),
                        "writes that are promised",
                        () => server.Said
                    );
                long killed = Stopwatch.GetTimestamp();
                await server.KillAsync();
                await writers.EndAsync();
                server.Dispose();
                long begun = Stopwatch.GetTimestamp();
                server = await KvsProcess.ServeAsync(cluster, "--commit", commit);
                TimeSpan back = Stopwatch.GetElapsedTime(begun);

                int found = writers.Check(
                    server.Port,
                    commit == "each" ? long.MaxValue : killed - (long)(LostMax.TotalSeconds * Stopwatch.Frequency)
                );
                output.WriteLine(
                    $"kill {kill + 1}: {writers.Count} acknowledged, {found} there, "
                        + $"back after {back.TotalSeconds:0.0} s"
                );
            }
        }
        finally
        {
            server.Dispose();
        }
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_database_with_fewer_checkpoints_than_the_first_has_its_writes_once()
    {
        for (int start = 1; start <= 3; start++)
        {
            using KvsProcess server = await silo.ServeAsync("fewer checkpoints", "--commit", "each");
            using var client = new RespConnection(server.Port);
            Assert.Equal($":{start}\n", client.Ask("INCR", "starts"));
            if (start == 1)
                Assert.Equal("+OK\n", client.Ask("SAVE"));
            client.Ask("SELECT", "1");
            Assert.Equal($":{start}\n", client.Ask("INCR", "starts"));
            await server.KillAsync();
        }
    }

    [Fact]
    public async Task A_killed_silo_costs_time_but_no_value()
    {
        using var cluster = new TestCluster(3) { Seats = true };
        await cluster.StartAllAsync();
        using KvsProcess server = await KvsProcess.ServeAsync(cluster, "--copies", "2");
        var writers = new Writers(server.Port, Clients, "silo");
        await Eventually.Async(() => Task.FromResult(writers.Count > 2000), "2,000 writes", () => server.Said);
        await cluster.Silo(2).KillAsync();
        int then = writers.Count;
        await Eventually.Async(
            () => Task.FromResult(writers.Count > then + 5000),
            "5,000 writes after the silo's end",
            () => server.Said
        );
        Assert.Equal(0, await server.StopAsync());
        await writers.EndAsync();
        output.WriteLine($"longest stall {writers.LongestStall.TotalMilliseconds:0} ms");
        using KvsProcess again = await KvsProcess.ServeAsync(cluster);
        writers.Check(again.Port, long.MaxValue);
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task Server_and_silo_killed_at_once_lose_nothing_that_was_promised()
    {
        using var cluster = new TestCluster(3) { Seats = true };
        await cluster.StartAllAsync();
        using KvsProcess server = await KvsProcess.ServeAsync(cluster, "--copies", "2", "--commit", "each");
        var writers = new Writers(server.Port, Clients, "both");
        await Eventually.Async(() => Task.FromResult(writers.Count > 2000), "2,000 writes", () => server.Said);
        await Task.WhenAll(server.KillAsync(), cluster.Silo(1).KillAsync());
        await writers.EndAsync();

        // Another machine would have a file of its own, which names whom it knows.
        string machines = cluster.Machines + ".other";
        await File.WriteAllLinesAsync(machines, [$"{cluster.Address(2)}", $"{cluster.Address(0)}"]);
        using KvsProcess again = KvsProcess.Start("--machines", machines, "--memory", "64M");
        await again.SaysAsync("serves at");
        writers.Check(again.Port, long.MaxValue);
    }
}
