using System.Net;
using Rum.Cli;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Documents;

/// <summary>What is wrong is said with its cause and the next step, and nothing where all is well.</summary>
public sealed class ProblemsTests
{
    private const long Mib = 1 << 20;

    [Fact]
    public void WhoWaitsForADeadSiloIsTold()
    {
        Assert.Empty(Problems.Of(Cluster(Silo(1), Silo(2) with { ShardsAlone = 3 })));
        ClusterReport cluster = Cluster(
            Silo(1),
            Silo(2) with
            {
                State = "silent",
                SilentSeconds = 12,
                ShardsAlone = 3,
            },
            Silo(3) with
            {
                State = "silent",
                SilentSeconds = 9,
            }
        );
        Assert.Equal(3, Problems.OutOfReach(cluster));
        string problem = Assert.Single(Problems.Of(cluster));
        Assert.StartsWith("3 shards in use are unreachable", problem);
        Assert.Contains("silo2 (for 12 s)", problem);
        Assert.DoesNotContain("silo3", problem);
    }

    [Theory]
    [InlineData(2, 0, 100, 60, "the other silos have 60 MiB free: 68 MiB more is needed")]
    [InlineData(1, 0, 0, 60, "no other silo has more than 100 MiB free: 28 MiB more is needed")]
    [InlineData(2, 0, 0, 40, "pinned to silo1")]
    [InlineData(2, 1, 100, 60, "")]
    public void ADrainWithoutRoomSaysHowMuchIsMissing(
        int shards,
        int learning,
        int charged2,
        int charged3,
        string expected
    )
    {
        ClusterReport cluster = Cluster(
            Silo(1) with
            {
                State = "draining",
                ChargedBytes = 128 * Mib,
                ShardsInUse = shards,
            },
            Silo(2) with
            {
                CapacityBytes = 100 * Mib,
                ChargedBytes = charged2 * Mib,
                ShardsLearning = learning,
            },
            Silo(3) with
            {
                CapacityBytes = 120 * Mib,
                ChargedBytes = charged3 * Mib,
            }
        );
        string problem = Problems.Drain(cluster, cluster.Silos[0]);
        if (expected.Length == 0)
            Assert.Empty(problem);
        else
            Assert.Contains(expected, problem);
        Assert.Equal("", Problems.Drain(cluster, cluster.Silos[1]));
    }

    [Fact]
    public void A_drain_of_sparse_pages_is_stuck_when_their_receiver_is_full()
    {
        SiloReport draining = Silo(1) with { State = "draining", SparseBytes = 20 * Mib, ShardsInUse = 2 },
            receiving = Silo(2) with { CapacityBytes = 100 * Mib, ChargedBytes = 98 * Mib, ShardsLearning = 2 };
        Assert.Empty(Problems.Drain(Cluster(draining, receiving), draining));
        Assert.Contains(
            "cannot be drained",
            Problems.Drain(Cluster(draining, receiving with { SparseBytes = 2 * Mib }), draining)
        );
    }

    [Theory]
    [InlineData("127.0.0.1", "m.csv", "--machines m.csv", "--dev")]
    [InlineData("127.0.0.1", null, "--dev", "--memory")]
    [InlineData("10.0.0.1", null, "--machines", "--dev")]
    public void WhereNoSiloAnswersTheCommandIsTheOneForThatCluster(
        string asked,
        string? machines,
        string expected,
        string not
    )
    {
        string start = CommandCouncil.HowToStart(IPAddress.Parse(asked), machines);
        Assert.Contains(expected, start);
        Assert.DoesNotContain(not, start);
    }

    [Fact]
    public void EachSiloHasItsConditionAndTheWorstFailureDecidesTheHealth()
    {
        SiloReport late = Silo(2) with { State = "silent", SilentSeconds = 2 };
        ClusterReport cluster = Cluster(
            Silo(1) with
            {
                State = "left",
            },
            late,
            late with
            {
                Name = "silo3",
                IsMarkedDead = true,
            },
            Silo(4) with
            {
                ShardsLearning = 5,
            },
            Silo(5) with
            {
                State = "draining",
                ShardsInUse = 2,
                ChargedBytes = Mib,
            }
        );
        ClusterHealth health = ClusterHealth.Of(cluster with { Shards = cluster.Shards with { Incomplete = 3 } });
        Assert.Equal(
            [("dead", 0), ("slow", 0), ("draining", 2), ("repairing", 5), ("left", 0)],
            health.Silos.Select(static it => (it.Condition, it.ShardsLeft))
        );
        Assert.Equal("2 shards (1 MiB) to move", health.Silos[2].Detail);
        Assert.Equal("degraded", health.Level);
        Assert.Equal("healthy", ClusterHealth.Of(Cluster(Silo(1), Silo(2) with { State = "left" })).Level);
        Assert.Equal("warning", ClusterHealth.Of(Cluster(Silo(1) with { DpdkLinksDown = 1 })).Level);
        Assert.Equal("unavailable", ClusterHealth.Of(Cluster(late with { ShardsAlone = 1 })).Level);
        Assert.Equal("damaged", ClusterHealth.Of(cluster with { Shards = cluster.Shards with { Lost = 1 } }).Level);
    }

    private static ClusterReport Cluster(params SiloReport[] silos) =>
        new(
            "",
            1,
            1,
            new ShardsReport(64, 64, 0, 0, 0, 0),
            1,
            0,
            0,
            silos.Sum(static silo => silo.CapacityBytes),
            silos.Sum(static silo => silo.ChargedBytes),
            "",
            silos,
            [],
            null,
            null,
            false
        );

    private static SiloReport Silo(int id) =>
        new(id, $"silo{id}", "up", "", $"10.0.0.{id}:7400", "", "", "", "", "", false, 200 * Mib, 0, 0, 20, 0, 0, 0, 0);
}
