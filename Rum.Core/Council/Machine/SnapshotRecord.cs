namespace Rum.Core.Council.Machine;

/// <summary>A snapshot.</summary>
internal sealed class SnapshotRecord
{
    // The order of the segment table. It is not that of the numbers, which begin with their tenant's.
    private static readonly Comparer<SnapshotSegment> s_byPlace = Comparer<SnapshotSegment>.Create(
        static (one, other) =>
            NumberedTable<SegmentRecord>
                .PlaceOf(one.Id.Value)
                .CompareTo(NumberedTable<SegmentRecord>.PlaceOf(other.Id.Value))
    );

    private SortedSet<ulong>? _missing;

    public required SnapshotInfo Info;

    public List<SnapshotSegment> Segments = [];

    /// <summary>Shards that hold extents of them, and the silos that save each; none: it was lost.</summary>
    public SortedDictionary<ushort, SiloSet> Shards = [];

    /// <summary>Segments that had lost extents in shards which were served again.</summary>
    public SortedSet<ulong> Damaged { get; } = [];

    /// <summary>Those of <see cref="Damaged"/> that were partly loaded. None of their pages is saved.</summary>
    public SortedSet<ulong> Unsaved { get; } = [];

    public SnapshotLabel Label => new(Info.Id, Info.Name, Info.TimeMs);

    public bool UnderWay => Info.State is SnapshotState.Cutting or SnapshotState.Saving;

    /// <summary>The index of a segment, or the complement of where it would be.</summary>
    public int IndexOf(SegmentId id) => Segments.BinarySearch(default(SnapshotSegment) with { Id = id }, s_byPlace);

    public SnapshotSegment? Find(SegmentId id) => IndexOf(id) is >= 0 and int index ? Segments[index] : null;

    /// <summary>The segments of which it lacks pages. Only after the snapshot point.</summary>
    public IReadOnlySet<ulong> Missing(int ringShards)
    {
        return _missing ??= [
            .. Damaged,
            .. Info.LostShards == 0 ? [] : Segments.Where(HasLostShard).Select(static it => it.Id.Value),
        ];

        bool HasLostShard(SnapshotSegment segment)
        {
            for (long extent = 0; extent < Math.Min(Layout.ExtentsFor(segment.Size), ringShards); extent++)
            {
                ShardId shard = SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, ringShards);
                if (Shards.TryGetValue(shard.Value, out SiloSet savers) && savers.Count == 0)
                    return true;
            }
            return false;
        }
    }
}
