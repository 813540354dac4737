using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Rum.FastPath.Linux;

namespace Rum.Silo.Http;

/// <summary>Bounds the connections of one listener, by a number and by the limit of open files. Any thread.</summary>
/// <param name="max">The most connections.</param>
/// <param name="evicts">
/// Whether a new connection replaces the one that has been idle longest. <see cref="TrackAsync"/> must then see every
/// request.
/// </param>
internal sealed class OpenConnections(int max, bool evicts)
{
    // So many are admitted however few descriptors are left, so that health checks and peers get through.
    private const int Guaranteed = 8;

    // The one that was used longest ago comes first.
    private readonly LinkedList<Entry> _open = new();

    public int Count
    {
        get
        {
            lock (_open)
                return _open.Count;
        }
    }

    /// <summary>Counts a connection until it closes. False: the caller must close it.</summary>
    public bool TryAdmit(ConnectionContext connection)
    {
        var node = new LinkedListNode<Entry>(new Entry(connection));
        LinkedListNode<Entry>? evicted = null;
        lock (_open)
        {
            if (_open.Count >= max || (_open.Count >= Guaranteed && ResourceLimits.ConnectionsLeft <= 0))
            {
                evicted = evicts ? _open.First : null;
                while (evicted is { Value.IsBusy: true })
                    evicted = evicted.Next;
                if (evicted is null)
                    return false;
                _open.Remove(evicted);
            }
            _open.AddLast(node);
        }
        evicted?.Value.Connection.Abort();
        connection.Features.Set(node);
        connection.ConnectionClosed.Register(() => Remove(node));
        return true;
    }

    /// <summary>Middleware that keeps a connection from being evicted during a request.</summary>
    public async Task TrackAsync(HttpContext http, RequestDelegate next)
    {
        LinkedListNode<Entry> node = http.Features.Get<LinkedListNode<Entry>>()!;
        Use(node, isBusy: true);
        try
        {
            await next(http);
        }
        finally
        {
            Use(node, isBusy: false);
        }
    }

    private void Use(LinkedListNode<Entry> node, bool isBusy)
    {
        lock (_open)
        {
            node.Value.IsBusy = isBusy;
            if (Remove(node))
                _open.AddLast(node);
        }
    }

    private bool Remove(LinkedListNode<Entry> node)
    {
        lock (_open)
        {
            if (node.List is null)
                return false;
            _open.Remove(node);
            return true;
        }
    }

    private sealed class Entry(ConnectionContext connection)
    {
        public ConnectionContext Connection => connection;

        public bool IsBusy { get; set; }
    }
}
