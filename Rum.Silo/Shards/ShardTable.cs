using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Where shards live. An empty shard follows the ring at once; one that holds extents by learning.</summary>
/// <remarks>
/// A segment never leaves its block, so programs keep their routes when its number of copies changes. A block has the
/// highest number of its segments, and a shard in use the highest of those with an extent in it.
/// </remarks>
internal sealed partial class ShardTable(
    DecreeCounter decrees,
    ClusterPolicy policy,
    SiloTable silos,
    SegmentTable segments,
    DropQueues drops,
    int ringShards
)
{
    private ShardList _shards = new(ringShards);

    // Block 0 begins with one copy; the others are made when the first segment asks for them.
    private readonly List<ShardBlock> _blocks = [new ShardBlock(1, false)];

    private readonly ShardTargets _targets = new(policy, silos, ringShards);

    // Invariant: settling any other shard changes nothing. It follows from the state, as does the index below.
    private readonly SortedSet<int> _waiting = [];
    private readonly Dictionary<SiloSet, SortedSet<int>> _pinned = [];

    private readonly ShardDemand _demand = new(ringShards);

    // Shards whose number has changed in this command. The ledger must be complete before a replica comes or goes.
    private readonly SortedSet<int> _recounted = [];

    // The census that the targets were made with, from feature level 4 on.
    private SiloCensus? _census;

    /// <summary>Shards that the ring spreads.</summary>
    public int RingShards { get; } = ringShards;

    public int Count => _shards.Count;

    /// <summary>Includes every shard that is not where it belongs and is not being copied.</summary>
    public IEnumerable<int> Waiting => _waiting;

    /// <inheritdoc cref="ShardList.Copying"/>
    public int[] Copying => _shards.Copying;

    public int Lost => _shards.Lost;

    public bool AnyLost => Lost > 0;

    /// <summary>How often a shard's record or target was looked at. Not part of the state.</summary>
    public long Visits => _shards.Visits + _targets.Visits;

    /// <summary>A copy: only the table changes shards.</summary>
    public ShardRecord this[int index] => _shards[index];

    public ShardId ShardOf(SegmentRecord segment, long extent) =>
        SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, RingShards);

    /// <summary>The shards of a segment's held extents, some of them repeatedly.</summary>
    public IEnumerable<int> ShardsOf(SegmentRecord segment)
    {
        for (int run = 0; run < segment.Held.Runs.Count; run++)
        {
            // A run of extents meets no new shard after one turn around the ring.
            (long first, long end) = segment.Held.Runs[run];
            for (long extent = first; extent < Math.Min(end, first + RingShards); extent++)
                yield return ShardOf(segment, extent).Value;
        }
    }

    /// <inheritdoc cref="ShardDemand.AnyFollowerBelow"/>
    public bool AnyFollowerBelow(int copies) => _demand.AnyFollowerBelow(copies);

    public int CopiesOf(int index) =>
        _blocks[index / RingShards] is not { Pinned: false } block ? _shards[index].PinnedTo.Count
        : _demand.CopiesOf(index) is > 0 and var copies ? copies
        : block.Copies;

    public bool IsAcrossRacks(int index) => _blocks[index / RingShards].Racks;

    /// <summary>The most copies that a segment which begins in this shard can have without a change.</summary>
    public byte CopiesMaxAt(ShardId first) =>
        _blocks[first.Value / RingShards] is { Pinned: false } block ? block.Copies : (byte)SiloSet.Max;

    /// <summary>Whether a shard only fills up a block of pinned ones.</summary>
    public bool IsSpare(int index) => _blocks[index / RingShards].Pinned && _shards[index].PinnedTo.Count == 0;

    /// <summary>The shards that list a silo as a replica, ascending.</summary>
    public int[] On(SiloId silo) => [.. _shards.On(silo).Order()];

    /// <inheritdoc cref="ShardList.TakeChanged"/>
    public IEnumerable<(ushort, ShardView)> TakeChanges() =>
        from index in _shards.TakeChanged()
        let shard = _shards[index]
        select ((ushort)index, new ShardView(shard.Epoch, shard.State, shard.Replicas));

    public void MembersChanged()
    {
        bool wasShort = _census is { Remaining.Count: > 0 };
        TakeCensus();
        IEnumerable<int> all = Enumerable.Range(0, wasShort || _census is { Remaining.Count: > 0 } ? Count : 0);
        int[] affected = [.. _targets.Update(_blocks).Union(_waiting).Union(_shards.OffRing).Union(all).Order()];
        _targets.KeepIfLarge();
        foreach (int index in affected)
            Settle(index);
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
        TakeCensus();
        _targets.Update(_blocks);
    }

    /// <summary>The silos that a shard belongs on now: those of them that are there.</summary>
    public SiloSet TargetOf(int index)
    {
        if (RemainingTarget(index) is { Count: > 0 } remaining)
            return remaining;
        if (!_blocks[index / RingShards].Pinned)
            return CanReplaceRing(index, _shards[index].DivertedTo) ? _shards[index].DivertedTo : RingTarget(index);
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
    public void AddHeld(SegmentRecord segment, ShardId id, long extents, long bytes)
    {
        int copies = CopiesOf(id.Value);
        _demand.Add(id.Value, segment, extents);
        ShardRecord shard = _shards[id.Value];
        shard.Held += extents;
        shard.SparseHeld += bytes == 0 ? extents : 0;
        shard.Bytes += bytes;
        Invariant.Check(shard.Held >= 0 && shard.Bytes >= 0);
        if (shard.Held == 0)
            (shard.DivertedTo, shard.SparseBytes) = (default, 0);
        _shards[id.Value] = shard;
        if (shard.Held == 0)
            Settle(id.Value);
        else if (CopiesOf(id.Value) != copies)
            _recounted.Add(id.Value);
    }

    /// <summary>The first shard of the block for a new segment, made now if need be; false if there is none.</summary>
    public bool TryBlock(SegmentRecord segment, out int first)
    {
        bool canChange = policy.Level >= FeatureLevel.V05;
        var wanted = new ShardBlock(
            segment.Copies,
            (segment.Flags & SegmentFlags.Racks) != 0 && (segment.Copies > 1 || canChange)
        );
        int number = canChange ? _demand.FindBlock(_blocks, wanted, segment) : _blocks.IndexOf(wanted);
        first = (number < 0 ? _blocks.Count : number) * RingShards;
        if (number >= 0)
            return true;
        if (!TryAddBlock(wanted, RingShards))
            return false;
        RecomputeTargets();
        _targets.KeepIfLarge();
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

    // The ring's silos for as many copies as the shard needs now.
    private SiloSet RingTarget(int index) => _targets[index].Take(CopiesOf(index));

    private void TakeCensus()
    {
        silos.MembersChanged();
        _census = policy.Level >= FeatureLevel.V05 ? silos.Census : null;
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

        return true;
    }
}
