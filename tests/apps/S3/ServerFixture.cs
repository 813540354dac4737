namespace Rum.Tests;

/// <summary>A server with an empty store, for tests that only send it requests.</summary>
public sealed class ServerFixture(SharedSilo silo) : IAsyncLifetime
{
    internal S3Process Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Server = await silo.ServeAsync($"{Guid.NewGuid():N}");

    public ValueTask DisposeAsync()
    {
        Server.Dispose();
        return ValueTask.CompletedTask;
    }
}
