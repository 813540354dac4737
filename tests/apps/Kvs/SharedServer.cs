namespace Rum.Tests;

/// <summary>A server for the tests of a class that leave it as they found it.</summary>
public sealed class SharedServer(SharedSilo silo) : IAsyncLifetime
{
    internal KvsProcess Process { get; private set; } = null!;

    internal int Port => Process.Port;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => Process = await silo.ServeAsync($"shared {Guid.NewGuid()}");

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Process?.Dispose();
        return ValueTask.CompletedTask;
    }
}
