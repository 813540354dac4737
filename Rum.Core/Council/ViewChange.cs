namespace Rum.Core.Council;

/// <summary>
/// What makes a view out of an earlier one: the members and shards that are others now. A silo that joins or dies
/// changes a few of some ten thousand, and everybody is told.
/// </summary>
/// <param name="Generation">The frame generation of both: a view of another cluster may have the same decree.</param>
/// <param name="Since">The decree of the earlier one.</param>
/// <param name="Decree">That of the one that it becomes.</param>
/// <param name="Members">Those that are new or others, ordered by id; none ever goes.</param>
/// <param name="ShardCount">How many shards there are now, no fewer than before.</param>
/// <param name="Shards">Those that are new or others, ordered by number.</param>
internal sealed record ViewChange(
    uint Generation,
    ulong Since,
    ulong Decree,
    IReadOnlyList<Member> Members,
    int ShardCount,
    IReadOnlyList<(ushort Number, ShardView Shard)> Shards
)
{
    /// <summary>
    /// From one view to a later one; null where that is told as a whole: of another life of the cluster, or different
    /// in most shards.
    /// </summary>
    public static ViewChange? Between(ClusterView before, ClusterView now)
    {
        if (
            before.FrameGeneration != now.FrameGeneration
            || before.RingShards != now.RingShards
            || before.Decree >= now.Decree
        )
            return null;
        var members = new List<Member>();
        for (int i = 0, old = 0; now.Members != before.Members && i < now.Members.Count; i++)
        {
            Member member = now.Members[i];
            bool known = old < before.Members.Count && before.Members[old].Id == member.Id;
            if (!known || before.Members[old] != member)
                members.Add(member);
            if (known)
                old++;
        }
        var shards = new List<(ushort, ShardView)>();
        foreach (int i in ShardViews.Of(now.Shards).NotSharedWith(ShardViews.Of(before.Shards)))
        {
            if (i < before.Shards.Count && Same(before.Shards[i], now.Shards[i]))
                continue;
            if (shards.Count == now.Shards.Count / 2)
                return null;
            shards.Add(((ushort)i, now.Shards[i]));
        }
        return new ViewChange(now.FrameGeneration, before.Decree, now.Decree, members, now.Shards.Count, shards);
    }

    /// <summary>
    /// The later view; null when <paramref name="before"/> isn't the one that this begins with, or what was told can't
    /// be.
    /// </summary>
    public ClusterView? ApplyTo(ClusterView before)
    {
        if (before.FrameGeneration != Generation || before.Decree != Since || ShardCount < before.Shards.Count)
            return null;
        int added = Shards.Where(it => it.Number >= before.Shards.Count).DistinctBy(static it => it.Number).Count();
        return added != ShardCount - before.Shards.Count || Shards.Any(it => it.Number >= ShardCount)
            ? null
            : before with
            {
                Decree = Decree,
                Members = Members.Count == 0 ? before.Members : Merge(before.Members),
                Shards = ShardViews.Of(before.Shards).With(ShardCount, Shards),
            };
    }

    private List<Member> Merge(IReadOnlyList<Member> before)
    {
        var merged = new List<Member>(before.Count + Members.Count);
        int next = 0;
        foreach (Member member in before)
        {
            while (next < Members.Count && Members[next].Id.Value < member.Id.Value)
                merged.Add(Members[next++]);
            merged.Add(next < Members.Count && Members[next].Id == member.Id ? Members[next++] : member);
        }
        for (; next < Members.Count; next++)
            merged.Add(Members[next]);
        return merged;
    }

    // Every change of the replicas raises the epoch.
    private static bool Same(ShardView one, ShardView other) =>
        ReferenceEquals(one, other)
        || (one.Epoch == other.Epoch && one.State == other.State && one.Replicas.SequenceEqual(other.Replicas));
}
