namespace Rum.Core;

/// <summary>How a segment was created.</summary>
[Flags]
internal enum SegmentFlags : ushort
{
    /// <summary>Named or anonymous as its key says, spread over the shards, charged.</summary>
    None = 0,

    /// <summary>All extents in one shard that was made for one silo.</summary>
    Pinned = 1,

    /// <summary>Not charged when created; writes may fail with OutOfMemory.</summary>
    Sparse = 2,

    /// <summary>
    /// Each copy on a silo with another label (rack); where silos of a rack are away, as far as there are so many.
    /// </summary>
    Racks = 4,

    /// <summary>
    /// Of an allocation only: copies on any silos, though the cluster's default is <see cref="Racks"/>.
    /// </summary>
    AnyRack = 8,

    /// <summary>
    /// It asked for no number of copies, and has the cluster's also when that changes. From feature level 4 on.
    /// </summary>
    FollowsCluster = 128,
}
