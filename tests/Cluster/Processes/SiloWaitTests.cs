using Rum.Cli.Commands;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary><c>rum silo wait</c> says when a silo can be stopped.</summary>
public sealed class SiloWaitTests
{
    [Fact]
    public async Task OnlyASiloThatIsNotNeededCanBeStopped()
    {
        using var cluster = new TestCluster(2);
        await cluster.StartAllAsync();
        (int exit, string output, string errors) = await RumProcess.RunAsync(
            "silo",
            "wait",
            $"{cluster.Address(1)}",
            "--machines",
            cluster.Machines
        );
        Assert.True(exit == 0, errors);
        Assert.Contains("can be stopped without loss", output);
        (exit, _, errors) = await RumProcess.RunAsync(
            "silo",
            "wait",
            $"{cluster.Address(0)}",
            "--for",
            "0s",
            "--machines",
            cluster.Machines
        );
        Assert.Equal(1, exit);
        Assert.Contains("the council loses its quorum without it", errors);
    }

    [Fact]
    public async Task OnlyOlderSilosThatHaveNotLeftAreStillToBeUpgraded()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        SiloReport current = (await cluster.StatusAsync()).Silos.Single(),
            old = current with { Version = "0.1.0" };
        Assert.Equal("", ClusterSizeCommands.NotUpgraded([current, current with { Version = "10.0.0" }]));
        Assert.Equal("", ClusterSizeCommands.NotUpgraded([current, old with { State = "left" }]));
        Assert.StartsWith(
            "2 of the silos must still be upgraded",
            ClusterSizeCommands.NotUpgraded([current, old, current with { Version = null }])
        );
    }
}
