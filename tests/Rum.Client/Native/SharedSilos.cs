namespace Rum.Native.Tests;

/// <summary>Silos for all tests that leave them as they found them, started for the first that asks.</summary>
public sealed class SharedSilos : IAsyncDisposable
{
    private readonly Lazy<Task<SiloGroup>> _silos = new(SiloGroup.StartAsync);

    /// <summary>The silos.</summary>
    public Task<SiloGroup> GetAsync() => _silos.Value;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_silos.IsValueCreated)
            await (await _silos.Value).DisposeAsync();
    }
}
