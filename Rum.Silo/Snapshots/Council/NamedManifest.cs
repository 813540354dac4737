using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// The named segments as a snapshot lists them. Snapshots share it until one of them changes, so nobody may edit its
/// lists. It follows from the state.
/// </summary>
internal sealed class NamedManifest
{
    public NamedManifest(SegmentTable segments, ShardTable shards, ulong firstSnapshot)
    {
        (Changes, FirstSnapshot) = (segments.NamedChanges, firstSnapshot);
        foreach (SegmentRecord it in segments.Values.Where(static it => it.IsNamed))
        {
            Segments.Add(
                new SnapshotSegment(it.Id, it.Key, it.Size, it.Flags, it.Copies, it.FirstShard) { Tag = it.Tag }
            );
            Bytes += it.Size;
            foreach ((long first, long end) in it.Held.Runs)
                for (long extent = first; extent < end; extent++)
                    Shards.Add(shards.ShardOf(it, extent).Value);
        }
    }

    /// <summary>The <see cref="SegmentTable.NamedChanges"/> for which it is true.</summary>
    public long Changes { get; }

    public ulong FirstSnapshot { get; }

    public List<SnapshotSegment> Segments { get; } = [];

    public List<SnapshotSegment> Untagged => field ??= WithoutTags(Segments);

    /// <summary>The shards that hold their extents.</summary>
    public HashSet<ushort> Shards { get; } = [];

    public long Bytes { get; }

    public static List<SnapshotSegment> WithoutTags(List<SnapshotSegment> segments) =>
        segments.ConvertAll(static it => it with { Tag = null });
}
