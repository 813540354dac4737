using Rum.Core.Ring;

namespace Rum.Core.Council.Machine;

/// <summary>Where shards live. An empty shard follows the ring at once; one that holds extents by learning.</summary>
internal sealed partial class ShardTable(
    DecreeCounter decrees,
    ClusterPolicy policy,
    SiloTable silos,
    SegmentTable segments,
    DropQueues drops,
    int ringShards
)
{
    private readonly List<ShardRecord> _shards = [.. Enumerable.Repeat(ShardRecord.Empty, ringShards)];

    // Block 0 keeps one copy; the others are made when the first segment asks for them.
    private readonly List<ShardBlock> _blocks = [new ShardBlock(1, false)];

    // Where each ring shard belongs, by block; follows from the members, so it isn't part of a snapshot.
    private readonly List<SiloSet[]> _targets = [];
    private readonly Dictionary<int, FailureDomains> _domains = [];

    // Invariant: settling any other shard changes nothing. It follows from the state, as does the index below.
    private readonly SortedSet<int> _waiting = [];
    private readonly Dictionary<SiloSet, SortedSet<int>> _pinned = [];

    // Of the members that take shards: what the next one is made from.
    private HashRing? _ring;

    // Whether a shard was lost, as of a count of view changes.
    private (long Changes, bool Any) _lost = (-1, false);

    /// <summary>Shards that the ring spreads.</summary>
    public int RingShards { get; } = ringShards;

    public int Count => _shards.Count;

    /// <summary>Includes every shard that is not where it belongs and is not being copied.</summary>
    public IEnumerable<int> Waiting => _waiting;

    public bool AnyLost
    {
        get
        {
            if (_lost.Changes != decrees.ViewChanges)
                _lost = (decrees.ViewChanges, _shards.Exists(static shard => shard.State == ShardState.Lost));
            return _lost.Any;
        }
    }

    /// <summary>A copy: only the table changes shards.</summary>
    public ShardRecord this[int index] => _shards[index];

    public ShardId ShardOf(SegmentRecord segment, long extent) =>
        SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, RingShards);

    public int CopiesOf(int index) =>
        _blocks[index / RingShards] is { Pinned: false } block ? block.Copies : _shards[index].PinnedTo.Count;

    /// <summary>Whether a shard only fills up a block of pinned ones.</summary>
    public bool IsSpare(int index) => _blocks[index / RingShards].Pinned && _shards[index].PinnedTo.Count == 0;

    public void MembersChanged()
    {
        RecomputeTargets();
        for (int i = 0; i < _shards.Count; i++)
            Settle(i);
        decrees.ViewChanged();
    }

    /// <summary>Room fell free, or a drop was carried out: shards that waited for that go on.</summary>
    public void SettleWaiting()
    {
        foreach (int index in _waiting.ToArray())
            Settle(index);
    }

    public void RecomputeTargets()
    {
        silos.MembersChanged();
        List<SiloRecord> takers = [.. silos.Values.Where(static silo => silo.Takes)];
        var ring = new HashRing(
            _ring,
            takers.Select(static silo => new RingNode(silo.Member.Id, silo.Member.Capacity))
        );
        _ring = ring;
        _targets.Clear();
        foreach ((int number, ShardBlock block) in _blocks.Index())
        {
            _domains[number] = DomainsOf(block, ring);
            _targets.Add(block.Pinned ? [] : ShardAssignment.Assign(ring, RingShards, block.Copies, _domains[number]));
        }
    }

    /// <summary>The silos that a shard belongs on now: those of them that are there.</summary>
    public SiloSet TargetOf(int index)
    {
        if (!_blocks[index / RingShards].Pinned)
            return CanReplaceRing(index, _shards[index].DivertedTo) ? _shards[index].DivertedTo : RingTargetOf(index);
        SiloSet wanted = _shards[index].PinnedTo;
        Span<SiloId> up = stackalloc SiloId[SiloSet.Max];
        int count = 0;
        for (int i = 0; i < wanted.Count; i++)
            if (silos.UpOrNone(wanted[i]).Value != 0)
                up[count++] = wanted[i];
        return SiloSet.Of(up[..count]);
    }

    /// <summary>
    /// Counts extents and their bytes in and out of a shard. The last one out sets the shard free, a Lost one too.
    /// </summary>
    public void AddHeld(ShardId id, long extents, long bytes)
    {
        ShardRecord shard = _shards[id.Value];
        shard.Held += extents;
        shard.Bytes += bytes;
        Invariant.Check(shard.Held >= 0 && shard.Bytes >= 0);
        if (shard.Held == 0)
            (shard.DivertedTo, shard.SparseBytes) = (default, 0);
        _shards[id.Value] = shard;
        if (shard.Held == 0)
            Settle(id.Value);
    }

    /// <summary>The first shard of the block that keeps so many copies; false when there is none.</summary>
    public bool FindBlock(byte copies, bool racks, out int first)
    {
        int index = _blocks.IndexOf(new ShardBlock(copies, racks && copies > 1));
        first = Math.Max(index, 0) * RingShards;
        return index >= 0;
    }

    /// <summary>
    /// The first shard of the block that keeps so many copies, made now if there is none; false when there are no
    /// numbers for it.
    /// </summary>
    public bool TryBlock(byte copies, bool racks, out int first)
    {
        if (FindBlock(copies, racks, out first))
            return true;
        if (!TryAddBlock(new ShardBlock(copies, racks && copies > 1), RingShards))
            return false;
        first = (_blocks.Count - 1) * RingShards;
        RecomputeTargets();
        for (int i = first; i < _shards.Count; i++)
            Settle(i);
        return true;
    }

    /// <summary>
    /// A served shard that was made for these silos, made now if there is none; false when the numbers are used up.
    /// </summary>
    public bool TryPinnedShard(SiloSet silos, out ShardId id)
    {
        if (FindPinned(silos, out id))
            return true;
        for (int i = RingShards; i < _shards.Count; i++)
        {
            if (_blocks[i / RingShards].Pinned && _shards[i].PinnedTo.Count == 0)
                return Pin(i, silos, out id);
        }
        bool room = _shards.Count % RingShards != 0 && _blocks[^1].Pinned && _shards.Count <= ushort.MaxValue;
        if (room)
            _shards.Add(ShardRecord.Empty);
        else if (!TryAddBlock(new ShardBlock(0, false), 1))
            return false;
        return Pin(_shards.Count - 1, silos, out id);
    }

    public bool FindPinned(SiloSet silos, out ShardId id)
    {
        id = default;
        foreach (int i in _pinned.GetValueOrDefault(silos) ?? [])
        {
            id = new ShardId((ushort)i);
            if (_shards[i].State == ShardState.Served)
                return true;
        }
        return false;
    }

    public string WhyLost(ShardId id, in ShardRecord shard)
    {
        string names = string.Join(
            ", ",
            shard.Replicas.Select(replica => $"silo {silos[replica.Silo.Value].Member.Name}")
        );
        return $"{id} is Lost: its last replica ({names}) left or restarted, so its pages are gone.";
    }

    /// <summary>Has a shard where it belongs: an empty one at once, another by steps.</summary>
    private void Settle(int index)
    {
        if (_shards[index].Held > 0)
            Balance(index);
        else
            MoveEmpty(index);
        if (IsWaiting(index))
            _waiting.Add(index);
        else
            _waiting.Remove(index);
    }

    private void MoveEmpty(int index)
    {
        ShardRecord shard = _shards[index];
        SiloSet target = drops.FreeOf(TargetOf(index), index);
        ShardState state = target.Count == 0 ? ShardState.Unassigned : ShardState.Served;
        if (shard.State == state && IsAt(shard, target))
            return;
        Invariant.Check(shard.Bytes == 0);
        shard.State = state;
        shard.Replicas = InSync(target);
        shard.Epoch++;
        _shards[index] = shard;
        decrees.ViewChanged();
    }

    // Where there is only one machine, different addresses (NICs or network namespaces) are the next best thing.
    private FailureDomains DomainsOf(ShardBlock block, HashRing ring)
    {
        var levels = new List<Func<SiloId, string>>();
        if (block.Racks)
            levels.Add(silo => silos[silo.Value].Member.Label);
        if (block.Copies > 1 && policy.Level != FeatureLevel.Released)
        {
            bool oneMachine = ring.Nodes.DistinctBy(node => silos[node.Silo.Value].Member.Machine).Count() < 2;
            levels.Add(silo => oneMachine ? silos[silo.Value].Member.Address : silos[silo.Value].Member.Machine);
        }
        return new FailureDomains(ring.Nodes, levels);
    }

    private bool IsAt(in ShardRecord shard, SiloSet target)
    {
        if (shard.Replicas.Length != target.Count)
            return false;
        for (int i = 0; i < shard.Replicas.Length; i++)
        {
            Replica replica = shard.Replicas[i];
            if (
                replica.State != ReplicaState.InSync
                || replica.Silo != target[i]
                || replica.Incarnation != silos[replica.Silo.Value].Member.Incarnation
            )
                return false;
        }
        return true;
    }

    private Replica[] InSync(SiloSet target)
    {
        var replicas = new Replica[target.Count];
        for (int i = 0; i < replicas.Length; i++)
            replicas[i] = new Replica(target[i], silos[target[i].Value].Member.Incarnation, ReplicaState.InSync);
        return replicas;
    }

    private bool Pin(int index, SiloSet silos, out ShardId id)
    {
        id = new ShardId((ushort)index);
        _shards[index] = _shards[index] with { PinnedTo = silos };
        IndexPinned(index);
        Settle(index);
        return true;
    }

    // The last block of pinned shards is as long as it is used, so that a view carries no more; what follows it begins
    // at the next block.
    private bool TryAddBlock(ShardBlock block, int shards)
    {
        int start = _blocks.Count * RingShards;
        if (start + shards > ushort.MaxValue + 1)
            return false;
        while (_shards.Count < start + shards)
            _shards.Add(ShardRecord.Empty);
        _blocks.Add(block);
        _targets.Add([]);
        return true;
    }
}
