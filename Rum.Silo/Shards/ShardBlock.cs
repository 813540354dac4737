namespace Rum.Silo.StateMachine;

/// <summary>
/// So many shards as the ring has, with one rule for all; a shard's block is its number divided by the ring's shards.
/// </summary>
/// <param name="Copies">Replicas of each shard at most; 0: made for named silos, one by one.</param>
/// <param name="Racks">Replicas on silos with different labels.</param>
internal readonly record struct ShardBlock(byte Copies, bool Racks)
{
    public bool Pinned => Copies == 0;
}
