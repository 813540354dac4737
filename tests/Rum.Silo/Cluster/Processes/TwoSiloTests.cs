using Rum.Cli.Commands;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// Tests that store nothing and stop no silo, and so share a cluster whose first silo is the only voter.
/// </summary>
public sealed class TwoSiloTests(TwoSiloTests.Silos silos) : IClassFixture<TwoSiloTests.Silos>
{
    private readonly TestCluster _cluster = silos.Cluster;

    [Fact]
    public async Task ASiloThatIsNotTheCouncilNamesTheOneThatIs()
    {
        (int exit, string output, string errors) = await RumProcess.RunAsync(
            "status",
            "--silo",
            _cluster.Address(1).ToString()
        );
        Assert.True(exit == 0, errors);
        Assert.Contains(_cluster.Address(0).ToString(), output);
    }

    [Fact]
    public async Task OnlyASiloThatIsNotNeededCanBeStopped()
    {
        (int exit, string output, string errors) = await WarmRum.RunAsync(
            "silo",
            "wait",
            $"{_cluster.Address(1)}",
            "--machines",
            _cluster.Machines
        );
        Assert.True(exit == 0, errors);
        Assert.Contains("can be stopped without loss", output);
        (exit, _, errors) = await WarmRum.RunAsync(
            "silo",
            "wait",
            $"{_cluster.Address(0)}",
            "--for",
            "0s",
            "--machines",
            _cluster.Machines
        );
        Assert.Equal(1, exit);
        Assert.Contains("the council loses its quorum without it", errors);
    }

    [Fact]
    public async Task AnUpgradeLastsWhileOlderSilosRunOrRestart()
    {
        ClusterReport status = await _cluster.StatusAsync();
        SiloReport voter = status.Silos.Single(static it => it.Council),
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

    public sealed class Silos() : ClusterFixture(new TestCluster(2));
}
