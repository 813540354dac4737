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
    public async Task AnUpgradeLastsWhileOlderSilosRunOrRestart()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        ClusterReport status = await cluster.StatusAsync();
        SiloReport voter = status.Silos.Single(),
            current = voter with { Id = voter.Id + 1 },
            old = voter with { Version = "0.1.0" },
            unheard = voter with { Version = null };
        var watch = new UpgradeWatch();
        string Missing(params SiloReport[] silos) => watch.Missing(status with { Silos = silos });

        Assert.Equal("", Missing(current, voter with { Version = "10.0.0" }));
        Assert.Equal("", Missing(current, old with { State = "left" }));
        // A node has failed, and no upgrade is under way.
        Assert.StartsWith("1 of", Missing(current, unheard));
        Assert.Equal("", Missing(current, unheard with { State = "left" }));

        Assert.StartsWith("2 of the silos must still be upgraded", Missing(old, current with { Version = null }));
        Assert.StartsWith("1 of", Missing(current, unheard with { State = "left" }));
        // A silo without a vote may have been scaled away.
        Assert.Equal("", Missing(voter, current with { Version = "0.1.0", State = "left" }));
    }
}
