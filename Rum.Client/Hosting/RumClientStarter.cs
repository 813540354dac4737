using Microsoft.Extensions.Hosting;

namespace Rum.Hosting;

/// <summary>
/// Connects at the host's start, so that a missing silo is told there and not at the first request, and ends the
/// session at its stop, while the services that were registered before it, such as an Orleans client that carries its
/// commands, are still there.
/// </summary>
internal sealed class RumClientStarter(RumClientConnection connection) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => connection.ConnectAsync(cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Before any service stops, because they dispose their segments without a token.
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        connection.Deadline.Set(cancellationToken);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        connection.Deadline.Set(cancellationToken);
        return connection.DisposeAsync().AsTask();
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
