using Microsoft.Extensions.Logging;
using Rum.Session;

namespace Rum.Hosting;

/// <summary>
/// The one client behind a registration: made once, by the host's start or by whoever resolves the client first.
/// </summary>
internal sealed class RumClientConnection(
    RumClientOptions options,
    IRumControlPlane? plane,
    ILogger logger,
    TimeProvider time
) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private Task<RumClient>? _connecting;

    internal ShutdownDeadline Deadline { get; } = new(time, logger);

    /// <summary>The client, if it is connected.</summary>
    internal RumClient? Current =>
        Volatile.Read(ref _connecting) is { IsCompletedSuccessfully: true } done ? done.Result : null;

    /// <summary>The client; blocks while it connects.</summary>
    internal RumClient Client => ConnectAsync(CancellationToken.None).GetAwaiter().GetResult();

    internal Task<RumClient> ConnectAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            // A failed attempt isn't kept: the next one may succeed.
            if (_connecting is null or { IsFaulted: true } or { IsCanceled: true })
                _connecting = StartAsync(cancellationToken);
            return _connecting;
        }
    }

    private async Task<RumClient> StartAsync(CancellationToken cancellationToken)
    {
        ClientSession first = await OpenAsync(cancellationToken).ConfigureAwait(false);
        return new RumClient(first, logger, new SessionKeeper(first, OpenAsync, logger));
    }

    private Task<ClientSession> OpenAsync(CancellationToken cancellationToken) =>
        ClientSession.OpenAsync(options, plane, logger, Deadline, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Current is { } client)
            await client.DisposeAsync().ConfigureAwait(false);
    }
}
