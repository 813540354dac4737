using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;
using Rum.Silo;
using Rum.Silo.Control;

namespace Rum.Grains.Maps;

/// <summary>
/// What the map partitions of one Orleans host share: a page client, a cache, and a session for each tenant that has
/// any open. It costs nothing until the first partition opens. Any thread.
/// </summary>
internal sealed class MapStorage(SiloNode node, GrainCouncil council) : IDisposable
{
    // 64 MiB.
    private const int CachedPagesMax = 16_384;

    // The largest value fits into a partition's share of this.
    private const long CacheLimitMin = 256 << 20;
    private const int CachePartOfCluster = 8;

    private readonly Dictionary<KeyOwner, Task<TenantSession>> _sessions = [];
    private readonly Dictionary<Task<TenantSession>, int> _users = [];

    // The council cannot tell two activations in one session apart, so a partition has only one of them here.
    private readonly HashSet<PartitionId> _renters = [];
    private StrongBox<(ClusterView? View, long Bytes)> _cacheLimit = new();
    private PageTransfers? _pages;
    private bool _disposed;

    /// <summary>The time of expiries, which must not change when a partition moves to another silo.</summary>
    public ClusterClock Clock => node.Clock;

    public BucketCache Cache { get; } = new(CachedPagesMax);

    /// <summary>
    /// The size limit of a cache that has none. It would otherwise fill the cluster, and leave nothing for programs and
    /// repairs.
    /// </summary>
    public long CacheLimit
    {
        get
        {
            (ClusterView? View, long Bytes) known = _cacheLimit.Value;
            if (node.Membership.Map?.View is { } view && !ReferenceEquals(view, known.View))
            {
                long capacity = view.Members.Sum(static it => it.State == MemberState.Left ? 0 : it.Capacity);
                _cacheLimit = new(known = (view, capacity / CachePartOfCluster));
            }
            return Math.Max(known.Bytes, CacheLimitMin);
        }
    }

    public PageTransfers Pages
    {
        get
        {
            lock (_sessions)
            {
                ThrowIfDisposed();
                return _pages ??= new PageTransfers(new SiloRoutes(node).TakeNew, node.Membership.News);
            }
        }
    }

    /// <summary>The tenant's session. <see cref="ReleaseAsync"/> must follow, even if it fails to open.</summary>
    public Task<TenantSession> Rent(PartitionId partition)
    {
        lock (_sessions)
        {
            ThrowIfDisposed();
            if (!_renters.Add(partition))
                throw new MapFailure(MapStatus.Unavailable, "its partition's last activation is still closing");
            if (
                !_sessions.TryGetValue(partition.Owner, out Task<TenantSession>? session)
                || session is { IsFaulted: true } or { IsCompletedSuccessfully: true, Result.HasEnded: true }
            )
                _sessions[partition.Owner] = session = Task.Run(() =>
                    TenantSession.OpenAsync(node, council, partition)
                );
            _users[session] = _users.GetValueOrDefault(session) + 1;
            return session;
        }
    }

    /// <summary>The last user ends a session.</summary>
    public Task ReleaseAsync(PartitionId partition, Task<TenantSession> session)
    {
        lock (_sessions)
        {
            _renters.Remove(partition);
            if (--_users[session] > 0)
                return Task.CompletedTask;
            _users.Remove(session);
            if (_sessions.GetValueOrDefault(partition.Owner) == session)
                _sessions.Remove(partition.Owner);
        }
        return EndAsync(session);
    }

    /// <summary>Ends the sessions of activations that Orleans dropped without deactivating them.</summary>
    public void Dispose()
    {
        lock (_sessions)
        {
            _disposed = true;
            foreach (Task<TenantSession> session in _users.Keys)
                _ = EndAsync(session);
        }
        _pages?.Dispose();
    }

    private static async Task EndAsync(Task<TenantSession> session)
    {
        await ((Task)session).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (session.IsCompletedSuccessfully)
            await session.Result.EndAsync().ConfigureAwait(false);
    }

    private void ThrowIfDisposed()
    {
        if (_disposed)
            throw new MapFailure(MapStatus.Unavailable, $"silo {node.Settings.Name} is stopping");
    }
}
