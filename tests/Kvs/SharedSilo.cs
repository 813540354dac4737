[assembly: AssemblyFixture(typeof(Rum.Tests.SharedSilo))]

namespace Rum.Tests;

/// <summary>One silo for all tests that need no more than room: each has stores of names of its own there.</summary>
public sealed class SharedSilo : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(1) { CouncilMemory = $"{Soak.Or(4, 16)}G" };

    /// <summary>The machines file that names it.</summary>
    public string Machines => _cluster.Machines;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => await _cluster.StartAllAsync();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Starts a server on it, and waits until clients can come.</summary>
    internal Task<KvsProcess> ServeAsync(string name, params string[] arguments) =>
        KvsProcess.ServeAsync(_cluster, ["--name", name, .. arguments]);

    /// <summary>Starts one that need not come to serve.</summary>
    internal KvsProcess Start(string name, params string[] arguments) =>
        KvsProcess.Start(["--machines", Machines, "--memory", "64M", "--name", name, .. arguments]);
}
