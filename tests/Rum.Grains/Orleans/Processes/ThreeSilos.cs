namespace Rum.Grains.Tests.Processes;

/// <summary>
/// Three silos for all tests that leave them as they found them: who stops one starts it again, who makes segments
/// frees them.
/// </summary>
public sealed class ThreeSilos : IAsyncLifetime
{
    internal OrleansProcesses Processes { get; } = new(3);

    public async ValueTask InitializeAsync() => await Processes.StartAsync();

    public ValueTask DisposeAsync() => Processes.DisposeAsync();
}
