using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>
/// A session's page clients, one for each pager engine. Each has its own connections to the silos, and all follow the
/// view. Any thread.
/// </summary>
internal sealed class PageClients : IDisposable
{
    private readonly PageClientOptions _options;
    private readonly WriteSequence _sequence = new();
    private readonly Lock _lock = new();
    private (PageClient Client, Transports Transports)[] _all;
    private ClusterView? _view;

    internal PageClients(PageClientOptions options, Transports transports)
    {
        (_options, First) = (options, new PageClient(options, _sequence));
        _all = [(First, transports)];
    }

    internal PageClient First { get; }

    internal IEnumerable<PageClient> All => Volatile.Read(ref _all).Select(static one => one.Client);

    /// <inheritdoc cref="Transports.Broken"/>
    internal bool Broken
    {
        get
        {
            lock (_lock)
                return Array.Exists(_all, static one => one.Transports.Broken);
        }
    }

    internal void Follow(ClusterView view)
    {
        lock (_lock)
        {
            Volatile.Write(ref _view, view);
            var map = new ShardMap(view);
            foreach ((PageClient client, Transports transports) in _all)
                client.SetRoutes(transports.RoutesFor(view, map));
        }
    }

    /// <summary>Connects one more client. Heartbeats do not wait for that.</summary>
    /// <param name="transports">Its own.</param>
    /// <param name="mustMatch">
    /// Throw <see cref="CallException"/> unless it gets the transports of the first: a daemon that has changed its user
    /// may no longer be let into shared memory.
    /// </param>
    internal PageClient Add(Transports transports, bool mustMatch)
    {
        var client = new PageClient(_options, _sequence) { Session = First.Session };
        try
        {
            while (true)
            {
                ClusterView view = Volatile.Read(ref _view)!;
                client.SetRoutes(transports.RoutesFor(view));
                lock (_lock)
                {
                    if (!ReferenceEquals(view, _view))
                        continue;
                    if (mustMatch && (transports.Broken || transports.Names != _all[0].Transports.Names))
                        throw new CallException(
                            RumError.Unavailable,
                            $"cannot connect to every silo over {_all[0].Transports.Names} again"
                        );
                    Volatile.Write(ref _all, [.. _all, (client, transports)]);
                    return client;
                }
            }
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (PageClient client in All)
            client.Dispose();
    }
}
