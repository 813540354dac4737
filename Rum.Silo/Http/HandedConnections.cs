using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Rum.Silo.Http;

/// <summary>
/// Connections that were accepted elsewhere, as Kestrel takes them: a server can so be started for a connection that is
/// there already, and stopped while the address stays taken.
/// </summary>
internal sealed class HandedConnections(ILoggerFactory loggers) : IConnectionListenerFactory, IConnectionListener
{
    private readonly SocketConnectionContextFactory _contexts = new(
        new SocketConnectionFactoryOptions(),
        loggers.CreateLogger("Rum.Silo.Http")
    );

    // With room for one: the caller accepts no faster than Kestrel takes them.
    private readonly Channel<Socket> _accepted = Channel.CreateBounded<Socket>(1);

    /// <summary>Whether a connection was handed over that Kestrel has not taken yet.</summary>
    public bool IsWaiting => _accepted.Reader.Count > 0;

    /// <inheritdoc/>
    public EndPoint EndPoint { get; private set; } = new IPEndPoint(IPAddress.None, 0);

    /// <summary>Takes a connection over.</summary>
    public async ValueTask HandAsync(Socket connection, CancellationToken stop)
    {
        if (!await _accepted.Writer.WaitToWriteAsync(stop) || !_accepted.Writer.TryWrite(connection))
            connection.Dispose();
    }

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        EndPoint = endpoint;
        return ValueTask.FromResult<IConnectionListener>(this);
    }

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await _accepted.Reader.WaitToReadAsync(cancellationToken))
        {
            if (_accepted.Reader.TryRead(out Socket? connection))
                return _contexts.Create(connection);
        }
        return null;
    }

    /// <inheritdoc/>
    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _accepted.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _accepted.Writer.TryComplete();
        while (_accepted.Reader.TryRead(out Socket? left))
            left.Dispose();
        _contexts.Dispose();
        return ValueTask.CompletedTask;
    }
}
