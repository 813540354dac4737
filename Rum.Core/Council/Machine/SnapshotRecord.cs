namespace Rum.Core.Council.Machine;

/// <summary>A snapshot.</summary>
internal sealed class SnapshotRecord
{
    public required SnapshotInfo Info;

    public List<SnapshotSegment> Segments = [];

    /// <summary>Shards that hold extents of them, and the silos that save each; none: it was lost.</summary>
    public SortedDictionary<ushort, SiloSet> Shards = [];

    public bool UnderWay => Info.State is SnapshotState.Cutting or SnapshotState.Saving;
}
