using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Linux;

namespace Rum.KeyValue.Network;

/// <summary>Accepts connections at an address.</summary>
internal sealed class Acceptor : IDisposable
{
    private const int Backlog = 512;

    // For a process that may open no more files, or a machine without memory.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Socket _socket;
    private readonly Action<Socket> _take;
    private readonly ILogger _logger;
    private volatile bool _ends;

    /// <summary>Listens, and hands on each connection. Throws when the address can't be had.</summary>
    public Acceptor(EndPoint address, Action<Socket> take, ILogger logger)
    {
        (_take, _logger) = (take, logger);
        _socket = ListeningSockets.For(address);
        _socket.Bind(address);
        _socket.Listen(Backlog);
        _ = AcceptAsync();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _ends = true;
        _socket.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_ends)
        {
            Socket? socket = null;
            try
            {
                socket = await _socket.AcceptAsync().ConfigureAwait(false);
                socket.NoDelay = true;
                _take(socket);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                if (_ends)
                    return;
                socket?.Dispose();
                // A client that has gone again is nothing to speak of; without a connection at all the next try would
                // fail, too.
                if (socket is not null)
                    continue;
                NetworkLog.NotAccepted(_logger, e.Message);
                await Task.Delay(Pause).ConfigureAwait(false);
            }
        }
    }
}
