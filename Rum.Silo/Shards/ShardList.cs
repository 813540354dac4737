using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>The shards' records, with indexes that follow every change, so that no command must visit all.</summary>
internal sealed class ShardList
{
    private readonly List<ShardRecord> _records = [];
    private readonly Dictionary<SiloId, HashSet<int>> _bySilo = [];
    private readonly HashSet<int> _copying = [],
        _offRing = [];
    private HashSet<int> _changed = [];

    public ShardList(int count)
    {
        while (Count < count)
            Add(ShardRecord.Empty);
    }

    public int Count => _records.Count;

    public int Lost { get; private set; }

    /// <summary>How often a record was read.</summary>
    public long Visits { get; private set; }

    public IEnumerable<ShardRecord> All => Enumerable.Range(0, Count).Select(index => this[index]);

    /// <summary>The shards that a silo is receiving, ascending.</summary>
    public int[] Copying => [.. _copying.Order()];

    /// <summary>The pinned and diverted shards, in no order.</summary>
    public IEnumerable<int> OffRing => _offRing;

    public ShardRecord this[int index]
    {
        get
        {
            Visits++;
            return _records[index];
        }
        set
        {
            ShardRecord old = _records[index];
            _records[index] = value;
            Mark(_offRing, index, value.PinnedTo.Count + value.DivertedTo.Count > 0);
            if ((old.Epoch, old.State, old.Replicas) == (value.Epoch, value.State, value.Replicas))
                return;
            _changed.Add(index);
            Lost += (value.State == ShardState.Lost ? 1 : 0) - (old.State == ShardState.Lost ? 1 : 0);
            Mark(_copying, index, value.Learner is not null);
            foreach (Replica replica in old.Replicas)
                _bySilo[replica.Silo].Remove(index);
            foreach (Replica replica in value.Replicas)
                (CollectionsMarshal.GetValueRefOrAddDefault(_bySilo, replica.Silo, out _) ??= []).Add(index);
        }
    }

    /// <summary>The shards that list a silo as a replica, in no order.</summary>
    public IEnumerable<int> On(SiloId silo) => _bySilo.GetValueOrDefault(silo) ?? [];

    public void Add(ShardRecord shard)
    {
        _changed.Add(Count);
        _records.Add(ShardRecord.Empty);
        this[Count - 1] = shard;
    }

    /// <summary>The shards that are new, or differ in a view, since the last call.</summary>
    public HashSet<int> TakeChanged()
    {
        (HashSet<int> changed, _changed) = (_changed, []);
        return changed;
    }

    private static void Mark(HashSet<int> set, int index, bool isIn) => _ = isIn ? set.Add(index) : set.Remove(index);
}
