using Rum.Bench;

namespace Rum.Cluster.Tests.Bench;

/// <summary>The cluster of <c>rum-bench size</c>, by what can be counted rather than timed.</summary>
public sealed class ModelClusterTests
{
    [Theory, InlineData(5), InlineData(60)]
    public void A_program_costs_five_log_entries_and_a_move_less_than_one(int silos)
    {
        using var cluster = new ModelCluster(silos, 2000, shards: 4096, copies: 2);
        Assert.Equal(5, EntriesOf(cluster.RunProgram));
        Assert.Equal(0, EntriesOf(cluster.Idle));
        int copied = 0;
        long entries = EntriesOf(() => copied = cluster.Join() + cluster.Drain());
        Assert.InRange(entries, 2, copied);

        long EntriesOf(Action work)
        {
            long before = cluster.Council.Leader.Counters.Decrees;
            work();
            return cluster.Council.Leader.Counters.Decrees - before;
        }
    }

    [Fact]
    public void For_an_unchanged_snapshot_a_silo_fetches_only_its_shards()
    {
        using var cluster = new ModelCluster(5, 2000, shards: 64, copies: 2);
        Assert.InRange(cluster.Snapshot(), 70_000, 100_000);
        cluster.RunProgram();
        Assert.InRange(cluster.Snapshot(), 1, 300);
    }
}
