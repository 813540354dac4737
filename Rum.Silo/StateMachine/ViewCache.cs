using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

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
    private (SiloCensus? Census, IReadOnlyList<ulong>? Council) _membersOf;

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
        ShardViews views = ShardViews.Of(last?.Shards ?? []).With(shards.Count, shards.TakeChanges());
        bool isSame = ReferenceEquals(_membersOf.Census, silos.Census) && _membersOf.Council == seats.Council;
        IReadOnlyList<Member> members = isSame ? last!.Members : ListMembers(last);
        _membersOf = (silos.Census, seats.Council);
        return new ClusterView(clusterId, generation, decrees.ViewDecree, members, views, shards.RingShards)
        {
            Restores = restores.Count,
        };
    }

    private List<Member> ListMembers(ClusterView? last)
    {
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
        return members;
    }
}
