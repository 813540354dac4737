namespace Rum.Tests;

/// <summary>A cluster that starts before the tests that share it, and is killed after them.</summary>
public abstract class ClusterFixture : IAsyncLifetime
{
    internal ClusterFixture(TestCluster cluster) => Cluster = cluster;

    internal TestCluster Cluster { get; }

    public async ValueTask InitializeAsync() => await Cluster.StartAllAsync();

    public ValueTask DisposeAsync()
    {
        Cluster.Dispose();
        GC.SuppressFinalize(this);
        return default;
    }
}
