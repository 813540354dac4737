using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Moves shards so that an allocation fits which the cluster has capacity for, but some silos have not.
/// </summary>
internal sealed class AllocationMoves(ClusterPolicy policy, SiloTable silos, ShardTable shards, Ledger ledger)
{
    private const int DetoursMax = 8;

    /// <summary>As <see cref="Ledger.Plan"/>. If it succeeds, the caller must charge the extents.</summary>
    public Refusal? Plan(SegmentRecord segment, List<(long First, long End)> ranges, long size)
    {
        Refusal? refusal = ledger.Plan(segment, ranges, size);
        if (refusal is not { Error: RumError.OutOfMemory } || policy.Level < FeatureLevel.V03)
            return refusal;
        var needs = new SortedDictionary<int, long>();
        foreach ((long first, long end) in ranges)
        {
            for (long extent = first; extent < end; extent++)
            {
                int index = shards.ShardOf(segment, extent).Value;
                if (shards[index].State != ShardState.Served)
                    return refusal;
                needs[index] = needs.GetValueOrDefault(index) + segment.AddedChargeOf(extent, size);
            }
        }
        if (Find(needs, static silo => silo.Free) is not { } plan)
        {
            ContendReservations(needs);
            return refusal;
        }
        bool fitsNow = FitsNow(plan, needs);
        plan.Apply(empty: fitsNow);
        return fitsNow ? ledger.Plan(segment, ranges, size) : new Refusal(RumError.Pending, ReleasedWording.ShardsMove);
    }

    private MovePlan? Find(SortedDictionary<int, long> needs, Func<SiloRecord, long> free)
    {
        var plan = new MovePlan(
            shards,
            silos
                .Values.Where(static it => !it.ExceedsOffer)
                .ToDictionary(static it => it.Member.Id, it => free(it) + (it.Takes ? it.ToDrop : 0))
        );
        foreach ((int index, long bytes) in needs)
            plan.Add(plan.SilosOf(index), -bytes);
        if (!TryAvoidShrinking(plan, needs) || silos.Values.Sum(it => plan.FreeOn(it.Member.Id)) < 0)
            return null;
        var movable = new Dictionary<SiloId, int[]>();
        foreach (SiloId silo in needs.Keys.SelectMany(plan.SilosOf).Distinct().ToArray())
        {
            while (plan.FreeOn(silo) < 0)
            {
                // The only silo with capacity may have the other copy of each shard. Then a third silo makes way.
                IEnumerable<SiloId> others = Detours()
                    .Where(it => it != silo)
                    .OrderByDescending(plan.FreeOn)
                    .Where(it => Movable(it).Length > 0)
                    .Take(DetoursMax);
                if (!Shed(silo, 0) && !others.Any(it => MakeWay(it) && Shed(silo, 0)))
                    return null;
            }
        }
        return plan;

        int[] Movable(SiloId silo) =>
            movable.GetValueOrDefault(silo) ?? (movable[silo] = [.. Rank(shards.On(silo), needs)]);

        // Earlier releases break ties by the silos' best shards, and all voters must decide alike.
        IEnumerable<SiloId> Detours() =>
            policy.Level >= FeatureLevel.V04
                ? silos.Values.Select(static it => it.Member.Id)
                : Rank(Enumerable.Range(0, shards.Count), needs)
                    .SelectMany(it => shards[it].Replicas)
                    .Select(static it => it.Silo)
                    .Distinct();

        bool MakeWay(SiloId silo) => Shed(silo, Math.Max(0, plan.FreeOn(silo)) + Layout.ExtentSize);

        // Moves shards off a silo until it has so much free. False if it could move none.
        bool Shed(SiloId silo, long goal)
        {
            bool moved = false;
            foreach (int index in Movable(silo).TakeWhile(_ => plan.FreeOn(silo) < goal))
            {
                // The size of the sparse pages may be out of date, so the full silo does not count on it.
                long sparse = shards[index].SparseBytes,
                    bytes = shards[index].Bytes + needs.GetValueOrDefault(index);
                moved |= plan.TryMove(index, silo, bytes, sparse, margin: sparse);
            }
            return moved;
        }
    }

    // Moving other shards off a silo that exceeds its offer would free nothing, so each shard that grows must leave it.
    private bool TryAvoidShrinking(MovePlan plan, SortedDictionary<int, long> needs)
    {
        foreach ((int index, long need) in needs.Where(static it => it.Value > 0))
        {
            long sparse = shards[index].SparseBytes;
            foreach (SiloId silo in plan.SilosOf(index).Where(it => silos[it.Value].ExceedsOffer))
                if (!plan.TryMove(index, silo, shards[index].Bytes + need, sparse, margin: sparse))
                    return false;
        }
        return true;
    }

    // Those that can move. First those that free the most for each byte that is copied, which are the empty ones.
    private IEnumerable<int> Rank(IEnumerable<int> indexes, SortedDictionary<int, long> needs) =>
        from index in indexes
        let need = needs.GetValueOrDefault(index)
        let shard = shards[index]
        where need + shard.Bytes > 0 && shard.Learner is null && shard.Replicas.All(it => silos.IsResponsive(it))
        orderby shard.Held > 0, need == 0, shard.Bytes + shard.SparseBytes - need
        select index;

    // Whether the moves of the empty shards are enough.
    private bool FitsNow(MovePlan plan, SortedDictionary<int, long> needs) =>
        (
            from need in needs
            let shard = shards[need.Key]
            from silo in shard.Held == 0 ? plan.SilosOf(need.Key) : shard.Replicas.Select(static it => it.Silo)
            group need.Value by silo
        ).All(bytes => bytes.Sum() <= silos[bytes.Key.Value].Free);

    private void ContendReservations(SortedDictionary<int, long> needs)
    {
        if (silos.Values.Any(static it => it.Reserved > 0) && Find(needs, static it => it.Unallocated) is not null)
            silos.ContendReservations();
    }
}
