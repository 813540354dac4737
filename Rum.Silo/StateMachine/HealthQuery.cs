using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Finds what failures mean for segments. Valid until the next log entry.</summary>
/// <param name="unresponsive">The silos that the leader misses, whether or not they are marked dead.</param>
internal sealed class HealthQuery(
    SiloTable silos,
    SegmentTable segments,
    ShardTable shards,
    IReadOnlySet<SiloId>? unresponsive
)
{
    private readonly DataHealth?[] _shards = new DataHealth?[shards.Count];

    public static bool HasLostPages(SegmentRecord segment, SegmentTable segments, ShardTable shards) =>
        IsDamaged(segment, segments) || shards.ShardsOf(segment).Any(it => shards[it].State == ShardState.Lost);

    public DataHealth Of(SegmentRecord segment)
    {
        DataHealth worst = IsDamaged(segment, segments) ? DataHealth.Lost : DataHealth.Whole;
        foreach (int shard in shards.ShardsOf(segment))
        {
            DataHealth health = _shards[shard] ??= OfShard(shard);
            worst = health > worst ? health : worst;
        }
        return worst;
    }

    private static bool IsDamaged(SegmentRecord segment, SegmentTable segments) =>
        segments.Losses.GetValueOrDefault(segment.Id.Value) is { IsDamaged: true };

    private DataHealth OfShard(int index)
    {
        ShardRecord shard = shards[index];
        if (shard.State != ShardState.Served)
            return shard.State == ShardState.Lost ? DataHealth.Lost : DataHealth.Whole;
        int copies = shard.Replicas.Count(it =>
            it.State == ReplicaState.InSync && silos.IsResponsive(it) && unresponsive?.Contains(it.Silo) != true
        );
        return copies == 0 ? DataHealth.Unreachable
            : copies < shards.CopiesOf(index) ? DataHealth.Degraded
            : DataHealth.Whole;
    }
}
