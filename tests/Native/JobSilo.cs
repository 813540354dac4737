namespace Rum.Native.Tests;

/// <summary>A silo for the jobs of one class, which use it one after the other and neither fill nor stop it.</summary>
public sealed class JobSilo : IAsyncLifetime
{
    internal TestCluster Cluster { get; } = new(1) { CouncilMemory = "512M" };

    public async ValueTask InitializeAsync() => await Cluster.StartAllAsync();

    public ValueTask DisposeAsync()
    {
        Cluster.Dispose();
        return default;
    }
}
