[assembly: AssemblyFixture(typeof(Rum.Tests.SharedSilo))]
[assembly: AssemblyFixture(typeof(Rum.Tests.TestPacer))]

namespace Rum.Tests;

/// <summary>One silo for all tests that do not stop, fill or measure it. Each server has a store of its own.</summary>
public sealed class SharedSilo() : ClusterFixture(new TestCluster(1) { CouncilMemory = "4G" })
{
    public string Machines => Cluster.Machines;

    /// <summary>Starts a server for the store with this name, and waits until it accepts clients.</summary>
    internal Task<S3Process> ServeAsync(string name, params string[] arguments) =>
        S3Process.ServeAsync(Cluster, ["--name", name, .. arguments]);
}
