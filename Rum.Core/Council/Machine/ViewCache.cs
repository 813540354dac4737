namespace Rum.Core.Council.Machine;

/// <summary>
/// The present view, built when it is first asked for, and the last ones before it. Not part of the state.
/// </summary>
internal sealed class ViewCache(
    DecreeCounter decrees,
    SiloTable silos,
    SeatTable seats,
    ShardTable shards,
    RestoreState restores
)
{
    private readonly PastViews _pastViews = new();
    private ClusterView? _view;
    private long _builtAt;

    /// <summary>The same object until a member or a shard changes.</summary>
    public ClusterView Get(Guid clusterId, uint generation)
    {
        if (_view is not null)
        {
            if (_builtAt == decrees.ViewChanges)
                return _view;
            _pastViews.Add(_view);
        }
        _builtAt = decrees.ViewChanges;
        return _view = BuildView(clusterId, generation);
    }

    /// <inheritdoc cref="PastViews.Since"/>
    public ViewChange? Since(ulong decree, ClusterView now) => _pastViews.Since(decree, now);

    // What is as it was is the same object: so views share it, and what has changed is found without a look into it.
    private ClusterView BuildView(Guid clusterId, uint generation)
    {
        ClusterView? last = _pastViews.Newest;
        var views = new ShardView[shards.Count];
        for (int i = 0; i < views.Length; i++)
        {
            ShardRecord shard = shards[i];
            ShardView? old = i < last?.Shards.Count ? last.Shards[i] : null;
            views[i] =
                old is not null
                && old.Epoch == shard.Epoch
                && old.State == shard.State
                && ReferenceEquals(old.Replicas, shard.Replicas)
                    ? old
                    : new ShardView(shard.Epoch, shard.State, shard.Replicas);
        }
        var members = new List<Member>(silos.Values.Count);
        foreach (SiloRecord silo in silos.Values)
        {
            Member member =
                silo.Member.Council == seats.IsSeated(silo)
                    ? silo.Member
                    : silo.Member with
                    {
                        Council = seats.IsSeated(silo),
                    };
            members.Add(
                members.Count < last?.Members.Count && last.Members[members.Count] == member
                    ? last.Members[members.Count]
                    : member
            );
        }
        return new ClusterView(clusterId, generation, decrees.ViewDecree, members, views, shards.RingShards)
        {
            Restores = restores.Count,
        };
    }
}
