using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>Tests run on the plane that users get, unless they ask for the other.</summary>
public sealed class TestPlaneTests
{
    [Fact]
    public async Task A_test_cluster_runs_Orleans() =>
        Assert.Equal(
            Environment.GetEnvironmentVariable("RUM_TEST_PLANE") == "static" ? "static" : "orleans",
            await PlaneAsync()
        );

    [Fact]
    [Trait("plane", "static")]
    public async Task A_trait_selects_the_static_plane() => Assert.Equal("static", await PlaneAsync());

    private static async Task<string> PlaneAsync()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        ClusterReport status = await cluster.StatusAsync();
        return status.Plane!.Name;
    }
}
