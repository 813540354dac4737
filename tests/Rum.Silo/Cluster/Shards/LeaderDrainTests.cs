using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Shards;

public sealed class LeaderDrainTests
{
    /// <summary>The last one hands over to a silo that had no vote, while two addresses do not answer.</summary>
    [Fact]
    [Trait("kind", "long")]
    public async Task Each_leader_in_turn_is_drained_without_a_failure()
    {
        using var cluster = new TestCluster(4) { Seats = true };
        await cluster.StartAllAsync();
        await Eventually.Async(async () => TestCluster.IsWhole(await cluster.StatusAsync(), 4), "three silos vote");
        for (int left = 3; left > 0; left--)
        {
            ClusterReport status = await cluster.StatusAsync();
            int leader = status.Council.Single(static it => it.Role == "leader").Silo;
            Assert.Contains("safe to stop", (await cluster.RumAsync("silo", "drain", $"{leader}")).Succeeded());
        }
    }
}
