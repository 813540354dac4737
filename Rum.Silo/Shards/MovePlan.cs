using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Shard moves that are being considered, and what each silo will have free when they and all moves under way have
/// finished. Counting the latter keeps a repeated request from moving more. Changes nothing until it is applied.
/// </summary>
internal sealed class MovePlan
{
    private readonly ShardTable _shards;
    private readonly Dictionary<SiloId, long> _free;
    private readonly SortedDictionary<int, (SiloSet Target, long SparseBytes)> _moves = [];

    /// <param name="shards">All shards.</param>
    /// <param name="free">The free bytes of the silos that take part; the plan takes it over.</param>
    public MovePlan(ShardTable shards, Dictionary<SiloId, long> free)
    {
        (_shards, _free) = (shards, free);
        foreach (int index in shards.Copying)
        {
            ShardRecord shard = shards[index];

            // A learner is charged at once, but its sparse pages count only as they arrive.
            foreach (Replica replica in shard.Replicas)
                Add(replica.Silo, shard.Bytes + (replica.Silo == shard.Learner ? 0 : shard.SparseBytes));
            Add(SilosOf(index), -shard.Bytes - shard.SparseBytes);
        }
    }

    public int Count => _moves.Count;

    public long FreeOn(SiloId silo) => _free.GetValueOrDefault(silo);

    /// <summary>The silos that a shard will be on.</summary>
    public SiloId[] SilosOf(int index) =>
        _moves.TryGetValue(index, out (SiloSet Target, long) move) ? move.Target.ToArray()
        : _shards[index].State != ShardState.Served ? []
        : _shards[index].Learner is null ? Array.ConvertAll(_shards[index].Replicas, static it => it.Silo)
        : _shards.TargetOf(index).ToArray();

    public void Add(SiloId[] silos, long bytes)
    {
        foreach (SiloId silo in silos)
            Add(silo, bytes);
    }

    /// <summary>
    /// Plans to take a shard of <paramref name="bytes"/> in all off a silo, if another has <paramref name="margin"/>
    /// free beyond that. If the silo is only receiving it, the shard may also stay where it is.
    /// </summary>
    public bool TryMove(int index, SiloId from, long bytes, long sparseBytes, long margin)
    {
        ShardRecord shard = _shards[index];
        SiloId[] before = SilosOf(index);
        if (shard.Learner is { } learner ? learner != from : !before.Contains(from))
            return false;
        SiloSet target = _shards.FindTarget(
            index,
            (shard.Learner is null ? before : shard.Replicas.Select(static it => it.Silo)).Where(it => it != from),
            silo => silo.Member.Id == from ? -1 : _free.GetValueOrDefault(silo.Member.Id, -1) - bytes - margin
        );
        if (target.Count == 0)
            return false;
        _moves[index] = (target, sparseBytes);
        Add(before, bytes);
        Add(target.ToArray(), -bytes);
        return true;
    }

    /// <summary>Carries out the moves of either the empty shards, which take no time, or the others.</summary>
    public void Apply(bool empty)
    {
        foreach ((int index, (SiloSet target, long sparseBytes)) in _moves)
            if (_shards[index].Held == 0 == empty)
                _shards.Divert(index, target, sparseBytes);
    }

    private void Add(SiloId silo, long bytes)
    {
        if (_free.TryGetValue(silo, out long free))
            _free[silo] = free + bytes;
    }
}
