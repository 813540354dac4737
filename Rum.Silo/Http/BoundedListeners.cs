using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Rum.Silo.Http;

/// <summary>
/// Listeners of Kestrel or Orleans that close what <see cref="OpenConnections"/> does not admit. That happens before
/// the next accept, so a flood cannot overshoot the bound.
/// </summary>
internal sealed class BoundedListeners(IConnectionListenerFactory inner, OpenConnections open)
    : IConnectionListenerFactory
{
    /// <inheritdoc/>
    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint,
        CancellationToken cancellationToken = default
    ) => new Listener(await inner.BindAsync(endpoint, cancellationToken), open);

    private sealed class Listener(IConnectionListener inner, OpenConnections open) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken) is { } connection)
            {
                if (open.TryAdmit(connection))
                    return connection;
                connection.Abort();
                await connection.DisposeAsync();
            }
            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) =>
            inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
