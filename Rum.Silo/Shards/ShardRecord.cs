using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>A shard. Copied into the view when it changes.</summary>
internal struct ShardRecord
{
    public uint Epoch;

    public ShardState State;

    /// <summary>
    /// Never edited in place, for views share it: those in sync first, one Learning at most behind them. Of a Lost
    /// shard those that it was lost with.
    /// </summary>
    public Replica[] Replicas;

    /// <summary>The silos that a pinned shard was made for, empty for the ring's.</summary>
    public SiloSet PinnedTo;

    /// <summary>
    /// Extents of segments that may hold pages in it. An empty shard moves at once, another only by learning.
    /// </summary>
    public long Held;

    /// <summary>Those of them that belong to sparse segments, and so are not charged.</summary>
    public long SparseHeld;

    /// <summary>Bytes charged for those extents at each replica.</summary>
    public long Bytes;

    /// <summary>The silos that it belongs on because the ring's were full; empty for none.</summary>
    public SiloSet DivertedTo;

    /// <summary>Bytes of its sparse pages when it was last diverted, as far as they were known.</summary>
    public long SparseBytes;

    /// <summary>The silo that is receiving a copy of it, if any.</summary>
    public readonly SiloId? Learner => Replicas is [.., { State: ReplicaState.Learning } last] ? last.Silo : null;

    /// <summary>An empty shard.</summary>
    public static ShardRecord Empty => new() { Replicas = [] };
}
