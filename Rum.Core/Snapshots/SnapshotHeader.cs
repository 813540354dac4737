using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Core.Snapshots;

/// <summary>
/// What stands at the front of each silo's file of a snapshot: the whole manifest, so that the files alone are enough
/// to restore.
/// </summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Snapshot">The snapshot's number there.</param>
/// <param name="Name">Its name.</param>
/// <param name="TimeMs">When it was asked for, Unix time in milliseconds.</param>
/// <param name="Cut">What the silos called the cut: files of one cut belong together.</param>
/// <param name="Silo">Whose file this is.</param>
/// <param name="RingShards">Shards of the ring.</param>
/// <param name="Segments">All named segments.</param>
/// <param name="Shards">The shards that are saved in this file.</param>
/// <param name="Lost">Shards that were lost when the cut was made.</param>
/// <param name="Generation">What the cluster's frames carried then: only there a page's version says which image it is.
/// 0: the file doesn't say.</param>
internal sealed record SnapshotHeader(
    Guid ClusterId,
    ulong Snapshot,
    string Name,
    long TimeMs,
    ulong Cut,
    string Silo,
    int RingShards,
    IReadOnlyList<SnapshotSegment> Segments,
    IReadOnlyList<ShardId> Shards,
    IReadOnlyList<ShardId> Lost,
    uint Generation = 0
)
{
    /// <summary>What version 3 added; null in earlier versions.</summary>
    internal SnapshotExtras? Extras { get; init; }

    /// <summary>The silo's earlier file that has the segments and the index, which are then empty here.</summary>
    internal (ulong Snapshot, ulong Cut)? Repeats { get; init; }

    /// <summary>The oldest format that can hold it.</summary>
    internal uint Version =>
        Extras is null ? SnapshotFormat.Version
        : Repeats is not null ? SnapshotFormat.RepeatVersion
        : SnapshotShapes.HasTags(Segments) ? SnapshotFormat.TaggedVersion
        : SnapshotFormat.IndexedVersion;

    internal void Write(ref SpanWriter to)
    {
        to.Guid(ClusterId);
        to.U64(Snapshot);
        to.String(Name);
        to.I64(TimeMs);
        to.U64(Cut);
        to.String(Silo);
        to.U32((uint)RingShards);
        to.PutList(Segments, SnapshotShapes.SavedSegment);
        to.PutList(Shards, Shapes.ShardNumber);
        to.PutList(Lost, Shapes.ShardNumber);
        to.U32(Generation);
        if (Extras is null)
            return;
        to.PutList(Extras.Unsaved, SegmentShapes.SegmentNumber);
        to.U32((uint)Extras.Tenants.Length);
        to.Raw(Extras.Tenants);
        if (Version >= SnapshotFormat.TaggedVersion)
            to.Put(Segments, SnapshotShapes.TagsOf(Segments));
        if (Repeats is not { } original)
            return;
        to.U64(original.Snapshot);
        to.U64(original.Cut);
    }

    /// <summary>The header that it would have without <see cref="Repeats"/>.</summary>
    internal SnapshotHeader CompletedBy(SnapshotHeader original) =>
        this with
        {
            Segments = original.Segments,
            Repeats = null,
        };

    internal static SnapshotHeader Read(ref SpanReader from, uint version)
    {
        var header = new SnapshotHeader(
            from.Guid(),
            from.U64(),
            from.String(),
            from.I64(),
            from.U64(),
            from.String(),
            (int)from.U32(),
            from.GetList(SnapshotShapes.SavedSegment),
            from.GetList(Shapes.ShardNumber),
            from.GetList(Shapes.ShardNumber),
            version == 1 ? 0 : from.U32()
        )
        {
            Extras =
                version < SnapshotFormat.IndexedVersion
                    ? null
                    : new SnapshotExtras(from.GetList(SegmentShapes.SegmentNumber), from.Raw(from.Count(1)).ToArray()),
        };
        if (version >= SnapshotFormat.TaggedVersion)
            header = header with { Segments = from.Get(SnapshotShapes.TagsOf(header.Segments)) };
        if (version >= SnapshotFormat.RepeatVersion)
            header = header with { Repeats = (from.U64(), from.U64()) };
        if (header.RingShards is < 2 or > 1 << 15)
            from.Fail();
        foreach (SnapshotSegment segment in header.Segments)
            if (segment.Size is <= 0 or > Layout.MaxSegmentSize || segment.Key == UInt128.Zero)
                from.Fail();
        return header;
    }
}

/// <summary>The fields that version 3 added to the header.</summary>
/// <param name="Unsaved">Segments that were partly recovered at the snapshot point. They count as lost.</param>
/// <param name="Tenants">The tenants' bindings, quotas, key generations and grants; empty if there are none.</param>
internal sealed record SnapshotExtras(IReadOnlyList<SegmentId> Unsaved, byte[] Tenants)
{
    public static SnapshotExtras None { get; } = new([], []);
}
