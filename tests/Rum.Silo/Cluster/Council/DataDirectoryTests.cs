using Rum.Cluster.Tests.Programs;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Council;

/// <summary>Mistakes with a data directory neither split a cluster nor lose it.</summary>
public sealed class DataDirectoryTests
{
    [Fact]
    public async Task Init_beside_a_running_cluster_joins_it()
    {
        using var cluster = new TestCluster(2, "--plane", "static") { Seats = true };
        cluster.Start(0);
        await cluster.ReadyAsync(0);

        cluster.Start(1, "--init");

        await cluster.Silo(1).SaysAsync("--init is ignored");
        await cluster.ReadyAsync(1);
        Assert.Equal(["up", "up"], (await cluster.StatusAsync()).Silos.Select(static it => it.State));
    }

    [Fact]
    public async Task Silos_that_all_start_with_init_form_one_cluster()
    {
        using var cluster = new TestCluster(2, "--plane", "static") { Seats = true };
        cluster.Start(0);
        cluster.Start(1, "--init");

        await Task.WhenAll(cluster.ReadyAsync(0), cluster.ReadyAsync(1));

        Assert.Equal(["up", "up"], (await cluster.StatusAsync()).Silos.Select(static it => it.State));
    }

    [Fact]
    public async Task A_new_cluster_is_not_started_beside_a_running_one()
    {
        using var cluster = new TestCluster(2, "--plane", "static") { Seats = true };
        cluster.Start(0);
        await cluster.ReadyAsync(0);
        (await WarmRum.RunAsync("cluster", "init", "--data", cluster.DataOf(1), "--security", "none")).Succeeded();

        cluster.Start(1);

        await cluster.Silo(1).SaysAsync("already belongs to one");
        Assert.NotEqual(0, await cluster.Silo(1).ExitAsync());
    }

    [Fact]
    public async Task A_deleted_log_is_written_again_and_the_cluster_survives_a_restart()
    {
        using var cluster = new TestCluster(1, "--plane", "static");
        await cluster.StartAllAsync();
        await Holder.RunAsync(cluster, "create orders 1 7");
        ClusterReport before = await cluster.StatusAsync();

        Directory.Delete(cluster.Data, recursive: true);

        await cluster.Silo(0).SaysAsync("has been written again");
        await cluster.RestartAsync(0);
        ClusterReport after = await cluster.StatusAsync();
        Assert.Equal((before.ClusterId, before.Segments), (after.ClusterId, after.Segments));
    }
}
