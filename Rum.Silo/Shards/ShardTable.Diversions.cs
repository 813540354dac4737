using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Ring;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

// The ring balances the number of shards, not their bytes. A shard whose silos are full is diverted to others until it
// is empty again. Clients take replicas from the view and never from the ring, so they need not know of this.
internal sealed partial class ShardTable
{
    /// <summary>
    /// Gives a shard other silos than the ring's. An empty one must get an extent in the same command.
    /// </summary>
    public void Divert(int index, SiloSet target, long sparseBytes)
    {
        _shards[index] = _shards[index] with { DivertedTo = target, SparseBytes = sparseBytes };
        if (_shards[index].Learner is { } learner && !target.Contains(learner))
            Withdraw(index, silos[learner.Value], ended: false);
        Settle(index);
    }

    /// <summary>
    /// A full set of silos for a shard: the first of <paramref name="kept"/>, then those with the most
    /// <paramref name="spare"/> bytes, if that is not negative. Empty if there is no such set whose copies are as far
    /// apart as the ring's.
    /// </summary>
    public SiloSet FindTarget(int index, IEnumerable<SiloId> kept, Func<SiloRecord, long> spare)
    {
        if (_blocks[index / RingShards].Pinned)
            return default;
        FailureDomains domains = _targets.DomainsOf(index);
        Span<SiloId> chosen = stackalloc SiloId[RingTarget(index).Count];
        int count = 0;
        foreach (SiloId silo in kept.Where(IsOnRing).Take(chosen.Length))
            chosen[count++] = silo;
        for (; count < chosen.Length; count++)
        {
            (SiloId Silo, (int Separation, long Spare) Rank) best = (default, (-1, 0));
            foreach (SiloRecord silo in silos.Values)
            {
                long bytes = spare(silo);
                if (bytes < 0 || !CanReceive(silo, index) || chosen[..count].Contains(silo.Member.Id))
                    continue;
                chosen[count] = silo.Member.Id;
                (int, long) rank = (domains.Separation(SiloSet.Of(chosen[..(count + 1)])), bytes);
                if (rank.CompareTo(best.Rank) > 0)
                    best = (silo.Member.Id, rank);
            }
            if (best.Silo.Value == 0)
                return default;
            chosen[count] = best.Silo;
        }
        return CanReplaceRing(index, SiloSet.Of(chosen)) ? SiloSet.Of(chosen) : default;
    }

    /// <summary>Cancels the copies that a silo is receiving for a repair or a drain.</summary>
    public void CancelRepairsOn(SiloRecord silo)
    {
        foreach (int index in On(silo.Member.Id).Where(it => _shards[it].Learner == silo.Member.Id && NeedsRepair(it)))
            Withdraw(index, silo, ended: false);
    }

    public void WriteDiversions(ref SpanWriter to)
    {
        to.U32((uint)_shards.All.Count(static shard => shard.DivertedTo.Count > 0));
        foreach ((int index, ShardRecord shard) in _shards.All.Index().Where(static it => it.Item.DivertedTo.Count > 0))
        {
            to.U16((ushort)index);
            to.I64(shard.SparseBytes);
            to.Put(shard.DivertedTo, Shapes.Places);
        }
    }

    public bool ReadDiversions(ref SpanReader from)
    {
        for (int left = from.Count(sizeof(ushort) + sizeof(long)); left > 0; left--)
        {
            (int index, long sparseBytes, SiloSet target) = (from.U16(), from.I64(), from.Get(Shapes.Places));
            if (index >= _shards.Count || sparseBytes < 0 || target.Count == 0 || !target.IsSound)
                return false;
            _shards[index] = _shards[index] with { DivertedTo = target, SparseBytes = sparseBytes };
        }
        return !from.Failed;
    }

    // The ring would replace a failed silo with one that offers nothing, and no allocation would fit. So while too few
    // silos with memory are up, a shard belongs on all of them. It keeps the copies that an emptied silo still has.
    private SiloSet RemainingTarget(int index)
    {
        int copies = _blocks[index / RingShards].Pinned ? 0 : CopiesOf(index);
        if (
            _census is not { Remaining: { Count: > 0 } remaining }
            || remaining.Count >= copies
            || _census.Offering - _census.Emptied < copies
        )
            return default;
        IEnumerable<SiloId> holders =
            from it in _shards[index] is { State: ShardState.Served, Held: > 0 } shard ? shard.Replicas : []
            where it.State == ReplicaState.InSync && IsOnRing(it.Silo)
            select it.Silo;
        return SiloSet.Of([
            .. Enumerable.Range(0, remaining.Count).Select(i => remaining[i]).Union(holders).Take(copies),
        ]);
    }

    private bool IsOnRing(SiloId id) =>
        silos.TryGetValue(id.Value, out SiloRecord? silo) && silo is { Takes: true, Member.Capacity: > 0 };

    // Too few of its copies stay, or they are too close together. Any other move can be diverted back instead.
    private bool NeedsRepair(int index)
    {
        SiloId[] staying =
        [
            .. from it in _shards[index].Replicas
            where it.State == ReplicaState.InSync && IsOnRing(it.Silo)
            select it.Silo,
        ];
        return _blocks[index / RingShards].Pinned
            || !CanReplaceRing(index, SiloSet.Of([.. staying.Take(RingTarget(index).Count)]));
    }

    // It still takes a shard whose size is known, if that leaves capacity for writes.
    private bool Declines(SiloRecord silo, int index) =>
        silo.Declines.On
        && NeedsRepair(index)
        && (
            _shards[index].SparseHeld > 0
            || _shards[index].Bytes > silo.Free - (silo.Offered / DeclineRepairs.HeadroomDivisor)
        );

    private bool CanReceive(SiloRecord silo, int index) =>
        silo is { Takes: true, Member.Capacity: > 0, MayStop: false, IsStopping: false }
        && !drops.IsDroppingShard(silo.Member.Id, index);

    // A diversion is kept while one of its silos is away, and applies again when that silo has restarted.
    private bool CanReplaceRing(int index, SiloSet target)
    {
        SiloSet ring = RingTarget(index);
        if (target.Count != ring.Count)
            return false;
        for (int i = 0; i < target.Count; i++)
            if (!IsOnRing(target[i]))
                return false;
        FailureDomains domains = _targets.DomainsOf(index);
        return domains.Separation(target) >= domains.Separation(ring);
    }

    // A shard that lacks a copy, has one too many or is being drained does not wait for a full silo.
    private void DivertFromFull(int index, SiloSet target)
    {
        ShardRecord shard = _shards[index];
        if (
            policy.Level < FeatureLevel.V03
            || (shard.Replicas.Length == target.Count && Array.TrueForAll(shard.Replicas, it => IsOnRing(it.Silo)))
        )
            return;
        SiloSet other = FindTarget(
            index,
            shard.Replicas.Select(static it => it.Silo).OrderBy(it => !target.Contains(it)),
            silo => Declines(silo, index) ? -1 : silo.Free - shard.Bytes
        );
        if (other.Count > 0)
            Divert(index, other, shard.SparseBytes);
    }
}
