using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

// The shards as bytes, and what must be true of them.
internal sealed partial class ShardTable
{
    public void WriteBlocks(ref SpanWriter to)
    {
        to.U8((byte)_blocks.Count);
        foreach (ShardBlock block in _blocks)
        {
            to.U8(block.Copies);
            to.Bool(block.Racks);
        }
    }

    public bool ReadBlocks(ref SpanReader from)
    {
        int count = from.U8();
        _blocks.Clear();
        for (int i = 0; i < count; i++)
            _blocks.Add(new ShardBlock(from.UpTo(SiloSet.Max), from.Bool()));
        return !from.Failed
            && count > 0
            && _blocks[0] is { Pinned: false, Racks: false }
            && (long)(count - 1) * RingShards <= ushort.MaxValue;
    }

    public void WriteTargets(ref SpanWriter to) => _targets.Write(ref to);

    public bool ReadTargets(ref SpanReader from) => _targets.Read(ref from, _blocks);

    public void Write(ref SpanWriter to)
    {
        to.U32((uint)_shards.Count);
        foreach (ShardRecord shard in _shards.All)
        {
            to.U32(shard.Epoch);
            to.U8((byte)shard.State);
            to.U8((byte)shard.Replicas.Length);
            foreach (Replica replica in shard.Replicas)
            {
                to.U16(replica.Silo.Value);
                to.U64(replica.Incarnation.Value);
                to.U8((byte)replica.State);
            }
            to.Put(shard.PinnedTo, Shapes.Places);
        }
    }

    public bool Read(ref SpanReader from)
    {
        int count = from.Count(7);
        int last = (_blocks.Count - 1) * RingShards;
        if (count <= last || count > last + RingShards || (!_blocks[^1].Pinned && count != last + RingShards))
            return false;
        _shards = new ShardList(0);
        for (int i = 0; i < count && !from.Failed; i++)
        {
            var shard = new ShardRecord
            {
                Epoch = from.U32(),
                State = (ShardState)from.UpTo((byte)ShardState.Lost),
                Replicas = ReadReplicas(ref from),
            };
            shard.PinnedTo = from.Get(Shapes.Places);
            bool learns = false;
            for (int r = 0; r < shard.Replicas.Length; r++)
            {
                Replica replica = shard.Replicas[r];
                if (!silos.TryGetValue(replica.Silo.Value, out SiloRecord? silo))
                    return false;
                if (shard.State == ShardState.Served && (!silo.Up || silo.Member.Incarnation != replica.Incarnation))
                    return false;
                for (int other = 0; other < r; other++)
                    if (shard.Replicas[other].Silo == replica.Silo)
                        return false;
                if (learns || (r == 0 && replica.State != ReplicaState.InSync))
                    return false;
                learns = replica.State == ReplicaState.Learning;
            }
            if ((shard.State == ShardState.Unassigned) != (shard.Replicas.Length == 0))
                return false;
            if (shard.PinnedTo.Count > 0 && !_blocks[i / RingShards].Pinned)
                return false;
            _shards.Add(shard);
        }
        return !from.Failed;
    }

    /// <summary>Indexes shards that were just read, once their targets and extents are known.</summary>
    public void RebuildIndexes()
    {
        _recounted.Clear();
        for (int i = 0; i < _shards.Count; i++)
        {
            if (IsWaiting(i))
                _waiting.Add(i);
            if (_shards[i].PinnedTo.Count > 0)
                IndexPinned(i);
        }
    }

    public bool HasShards(SegmentRecord segment)
    {
        if (segment.FirstShard.Value >= _shards.Count || segment.Copies is 0 or > SiloSet.Max)
            return false;
        ShardBlock block = _blocks[segment.FirstShard.Value / RingShards];
        return block.Pinned == segment.IsPinned && (block.Pinned || block.Copies >= segment.Copies);
    }

    /// <summary>Takes a shard as a later view has it.</summary>
    public void Adopt(int index, ShardView later)
    {
        ShardRecord shard = _shards[index];
        // What is known to be in it is gone where nobody had it any more.
        bool lost = later.State == ShardState.Unassigned && shard.Replicas.Length > 0;
        _shards[index] = shard with
        {
            Epoch = later.Epoch + (lost ? 1u : 0),
            State = lost ? ShardState.Lost : later.State,
            Replicas = lost ? shard.Replicas : [.. later.Replicas],
        };
        // Who has it has dropped what it was to drop of it before.
        foreach (Replica replica in later.Replicas)
            if (silos.TryGetValue(replica.Silo.Value, out SiloRecord? silo))
                silo.Drops.RemoveAll(drop => drop.IsShard && drop.Shard.Value == index);
    }

    public void Verify()
    {
        for (int i = 0; i < _shards.Count; i++)
        {
            VerifyReplicas(_shards[i]);
            Invariant.Check(_waiting.Contains(i) || !IsWaiting(i));
            // An empty shard is where it belongs.
            Invariant.Check(_shards[i].Held > 0 || _shards[i].DivertedTo.Count == 0);
            Invariant.Check(_shards[i].Held > 0 || IsAt(_shards[i], drops.FreeOf(TargetOf(i), i)));
        }
    }

    private bool IsWaiting(int index)
    {
        ShardRecord shard = _shards[index];
        SiloSet target = TargetOf(index);
        if (shard.Held == 0)
            return !IsAt(shard, target);
        if (shard.State != ShardState.Served || shard.Learner is not null)
            return false;
        foreach (Replica replica in shard.Replicas)
        {
            if (!target.Contains(replica.Silo))
                return true;
        }
        return shard.Replicas.Length != target.Count;
    }

    private void IndexPinned(int index)
    {
        _pinned.TryAdd(_shards[index].PinnedTo, []);
        _pinned[_shards[index].PinnedTo].Add(index);
    }

    private void VerifyReplicas(in ShardRecord shard)
    {
        Invariant.Check((shard.State == ShardState.Unassigned) == (shard.Replicas.Length == 0));
        Invariant.Check(shard.State == ShardState.Unassigned || shard.Replicas[0].State == ReplicaState.InSync);
        Invariant.Check(shard.State != ShardState.Lost || shard.Held > 0);
        int learning = 0;
        foreach (Replica replica in shard.Replicas)
        {
            SiloRecord silo = silos[replica.Silo.Value];
            Invariant.Check(
                shard.State == ShardState.Lost || (silo.Up && silo.Member.Incarnation == replica.Incarnation)
            );
            learning += replica.State == ReplicaState.Learning ? 1 : 0;
        }
        Invariant.Check(learning <= 1);
    }

    private static Replica[] ReadReplicas(ref SpanReader from)
    {
        var replicas = new Replica[from.UpTo(ViewCodec.ReplicasMax)];
        for (int i = 0; i < replicas.Length; i++)
            replicas[i] = new Replica(
                new SiloId(from.U16()),
                new Incarnation(from.U64()),
                (ReplicaState)from.UpTo((byte)ReplicaState.Learning)
            );
        return replicas;
    }
}
