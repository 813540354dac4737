[assembly: AssemblyFixture(typeof(Rum.Tests.SharedSilo))]

namespace Rum.Tests;

/// <summary>One silo for all tests that do not stop, fill or measure it. Each server has a store of its own.</summary>
public sealed class SharedSilo : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(1) { CouncilMemory = "4G" };

    public string Machines => _cluster.Machines;

    public async ValueTask InitializeAsync() => await _cluster.StartAllAsync();

    public ValueTask DisposeAsync()
    {
        _cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Starts a server for the store with this name, and waits until it accepts clients.</summary>
    internal Task<S3Process> ServeAsync(string name, params string[] arguments) =>
        S3Process.ServeAsync(_cluster, ["--name", name, .. arguments]);
}
