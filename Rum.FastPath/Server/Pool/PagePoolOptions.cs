using Rum.Core;

namespace Rum.FastPath.Server;

/// <summary>
/// The sizes of a <see cref="PagePool"/>; all memory for them is reserved at start and used as it is needed.
/// </summary>
internal sealed record PagePoolOptions
{
    /// <summary>Bytes of pages that may be charged to this silo.</summary>
    public required long CapacityBytes { get; init; }

    /// <summary>
    /// Slots beyond the capacity, for images in flight: what makes a write into charged memory unable to fail.
    /// </summary>
    public int ReserveFrames { get; init; } = 1024;

    /// <summary>
    /// Segments at once, those freed lately included. 0: as many as there are pages, at least 65,536.
    /// </summary>
    public int SegmentsMax { get; init; }

    /// <summary>
    /// Extents at once. A 1 TiB sparse segment that is touched everywhere takes 16,384. 0: as many as there are pages,
    /// at least 262,144.
    /// </summary>
    public int ExtentsMax { get; init; }

    /// <summary>Whether pages live in memory that clients of this host can map for reading.</summary>
    public bool DirectReads { get; init; }

    /// <summary>
    /// Whether another thread gets memory from the kernel before it is needed. Off where every step must be the same
    /// each time.
    /// </summary>
    public bool WarmsAhead { get; init; }

    /// <summary>How many engines share the capacity. Each has the reserve, the segments and the extents.</summary>
    internal int Engines { get; init; } = 1;

    /// <summary>The NUMA node of each engine, -1 for any; null leaves all to the kernel.</summary>
    internal int[]? Nodes { get; init; }

    /// <summary>A planted defect for RUM's own tests. It has no effect in a release, and reads as None.</summary>
    public ReplicaDefect Defect
    {
        get;
        init => field = PlantedDefects.InTests(value);
    }
}
