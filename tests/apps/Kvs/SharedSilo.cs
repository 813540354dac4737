[assembly: AssemblyFixture(typeof(Rum.Tests.SharedSilo))]
[assembly: AssemblyFixture(typeof(Rum.Tests.TestPacer))]

namespace Rum.Tests;

/// <summary>One silo for all tests that need no more than room: each has stores of names of its own there.</summary>
public sealed class SharedSilo() : ClusterFixture(new TestCluster(1) { CouncilMemory = $"{Soak.Or(4, 16)}G" })
{
    /// <summary>The machines file that names it.</summary>
    public string Machines => Cluster.Machines;

    /// <summary>Starts a server on it, and waits until clients can come.</summary>
    internal Task<KvsProcess> ServeAsync(string name, params string[] arguments) =>
        KvsProcess.ServeAsync(Cluster, ["--name", name, .. arguments]);

    /// <summary>Starts one that need not come to serve.</summary>
    internal KvsProcess Start(string name, params string[] arguments) =>
        KvsProcess.Start(["--machines", Machines, "--memory", "64M", "--name", name, .. arguments]);
}
