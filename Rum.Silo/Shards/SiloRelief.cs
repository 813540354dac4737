using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Carries out <see cref="RelieveSilo"/>. Shards cannot move back and forth for ever: each move either lets a waiting
/// write proceed, leaves its receiver with more free capacity than its sender, or takes from a silo that holds more
/// than it offers.
/// </summary>
internal sealed class SiloRelief(DecreeCounter decrees, SiloTable silos, ShardTable shards)
{
    // Less free capacity than this is not worth a move.
    private const long MarginBytes = 1 << 20;

    public Result Execute(RelieveSilo relieve)
    {
        if (Plan(relieve) is not { } plan)
            return Refuse(relieve);
        plan.Apply(empty: false);
        return decrees.Done();
    }

    /// <summary>The result of a request that would move nothing, and so needs no log entry; otherwise null.</summary>
    public Result? Objection(RelieveSilo relieve) => Plan(relieve) is null ? Refuse(relieve) : null;

    private MovePlan? Plan(RelieveSilo relieve)
    {
        // The reported sizes still include a shard that has moved and is not dropped yet.
        if (silos.FindIncarnation(relieve.Silo.Silo, relieve.Silo.Incarnation) is not { } full || IsDropping(full))
            return null;
        SiloId from = full.Member.Id;
        var plan = new MovePlan(shards, FreeOf(relieve));
        long goal = 2 * (full.Offered / RelieveSilo.LowDivisor);
        bool blocked = relieve.IsBlocked;
        foreach ((int place, (ShardId id, long reported)) in Candidates(relieve).Index())
        {
            if (id.Value >= shards.Count || shards[id.Value] is not { Held: > 0 } shard)
                continue;
            bool receives = shard.Learner == from,
                waits = relieve.IsBlocked && place == 0;
            long sparse = receives ? Math.Max(reported, shard.SparseBytes) : reported,
                bytes = shard.Bytes + sparse,
                free = plan.FreeOn(from);
            bool sheds = full.Offered < full.Member.Capacity && bytes > 0 && free + full.ToDrop < 0;
            if (waits || sheds || (receives && relieve.IsBlocked))
                plan.TryMove(id.Value, from, bytes, sparse, MarginBytes);
            else if (!receives && bytes > 0 && free < goal)
                plan.TryMove(id.Value, from, bytes, sparse, MarginBytes + (blocked ? 0 : Math.Max(0, free) + bytes));
            blocked &= plan.FreeOn(from) < MarginBytes && (!waits || plan.SilosOf(id.Value).Contains(from));
        }
        return plan.Count > 0 && !blocked ? plan : null;
    }

    // If the list is not cut short, the silo's other shards have no sparse pages.
    private IEnumerable<(ShardId, long)> Candidates(RelieveSilo relieve) =>
        relieve.Shards.UnionBy(
            from index in Enumerable.Range(0, relieve.Shards.Count < RelieveSilo.ShardsMax ? shards.Count : 0)
            where shards[index].Bytes > 0
            select (Shard: new ShardId((ushort)index), Bytes: 0L),
            static it => it.Shard
        );

    private Result Refuse(RelieveSilo relieve)
    {
        Dictionary<SiloId, long> free = FreeOf(relieve);
        // A silo that is full itself cannot finish receiving a shard.
        bool moving = Enumerable
            .Range(0, shards.Count)
            .Any(index => shards[index].Learner is { } learner && free.GetValueOrDefault(learner) > 0);
        bool moved =
            relieve is { IsBlocked: true, Shards: [var blocked, ..] }
            && blocked.Shard.Value < shards.Count
            && shards[blocked.Shard.Value] is { State: ShardState.Served } shard
            && !Array.Exists(shard.Replicas, it => it.Silo == relieve.Silo.Silo);
        return moving || moved || free.Keys.Any(silo => IsDropping(silos[silo.Value]))
            ? decrees.Refuse(RumError.Pending, "shards are moving; try again.")
            : decrees.Refuse(RumError.OutOfMemory, "no other silo has the capacity for one of its shards.");
    }

    private Dictionary<SiloId, long> FreeOf(RelieveSilo relieve)
    {
        var free = new Dictionary<SiloId, long>();
        foreach ((SiloId id, long sparse) in relieve.Sparse)
            if (silos.TryGetValue(id.Value, out SiloRecord? silo))
                free[id] = silo.Unallocated - sparse;
        return free;
    }

    private static bool IsDropping(SiloRecord silo) => silo.Drops.Exists(static drop => drop.IsShard);
}
