using System.Net;

namespace Rum.Cluster.Tests.Http;

/// <summary>Idle connections use up neither a silo's descriptors nor the time of other clients.</summary>
[Trait("processes", "new")]
public sealed class ConnectionBoundTests
{
    [Fact]
    public async Task A_silo_answers_beside_more_connections_than_it_has_descriptors()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        int port = cluster.Address(0).Port + 80;
        using (var many = new IdleConnections(port, 300))
            await Eventually.Async(() => many.Open <= 128, "the oldest connections are closed");

        IdleConnections.LimitFiles(cluster.Silo(0).Id, more: 100);
        using var idle = new IdleConnections(port, 400);
        Assert.Equal(HttpStatusCode.OK, (await cluster.GetAsync(0, "/metrics")).Status);
        Assert.InRange(idle.Open, 0, 128);
        Assert.Equal("up", Assert.Single((await cluster.StatusAsync()).Silos).State);
        if (Soak.Runs)
            await Eventually.Async(() => idle.Open == 0, "idle connections are closed");
    }

    [Fact]
    public async Task The_metrics_port_of_a_program_answers_beside_idle_connections()
    {
        Needs.FaultsInSystemCalls();
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        int port = Ports.Free();
        using RumProcess program = RumProcess.Start(
            new Dictionary<string, string>
            {
                ["RUM_METRICS"] = $"127.0.0.1:{port + 80}",
                ["RUM_START_TIMEOUT"] = "60s",
            },
            ["run", "--machines", cluster.Machines, "--require", "--", "sleep", "600"]
        );
        await Eventually.Async(
            async () => (await RumProcess.GetAsync(port, "/metrics")).Status == HttpStatusCode.OK,
            "the program serves metrics",
            () => program.Said
        );
        // One after the other these would take minutes.
        using var idle = new IdleConnections(port + 80, 100);
        Assert.Equal(HttpStatusCode.OK, (await RumProcess.GetAsync(port, "/metrics")).Status);
        Assert.InRange(idle.Open, 0, 32);
        await Eventually.Async(() => idle.Open == 0, "idle connections are closed");
    }
}
