using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>The files of one snapshot, from the directories of the silos that saved it.</summary>
public sealed class SnapshotSet : IDisposable
{
    private SnapshotSet(IReadOnlyList<SnapshotFile> files, SnapshotCatalog catalog, CatalogEntry[] candidates) =>
        (Files, Catalog, Candidates) = (files, catalog, candidates);

    /// <summary>The files, each with an intact header.</summary>
    public IReadOnlyList<SnapshotFile> Files { get; }

    /// <summary>What all of them say.</summary>
    public SnapshotHeader Header => Files[0].Header;

    internal SnapshotCatalog Catalog { get; }

    /// <summary>This snapshot and, unless it was chosen by name, the earlier ones of its cluster.</summary>
    internal IReadOnlyList<CatalogEntry> Candidates { get; }

    /// <summary>
    /// Finds the newest snapshot among files and directories, or the one with a name. Null and why there is none.
    /// <paramref name="wrong"/> gets a line for each file that can't be used.
    /// </summary>
    public static SnapshotSet? Find(IEnumerable<string> places, string? name, List<string> wrong, out string none)
    {
        var catalog = new SnapshotCatalog(places, wrong);
        CatalogEntry[] candidates = catalog.Candidates(name, out none);
        SnapshotFile[] files =
        [
            .. (candidates.FirstOrDefault()?.Files ?? [])
                .DistinctBy(static file => file.Silo)
                .Select(static file => SnapshotFile.Open(file.Path, out _))
                .OfType<SnapshotFile>(),
        ];
        if (files.Length == 0)
            return null;
        none = "";
        return new SnapshotSet(files, catalog, candidates);
    }

    /// <summary>
    /// Shards that segments have extents in and that are in none of the files, though they were not lost when the cut
    /// was made.
    /// </summary>
    public IReadOnlyList<ShardId> Uncovered()
    {
        var covered = Files.SelectMany(static file => file.Header.Shards).Concat(Header.Lost).ToHashSet();
        return [.. Header.Segments.SelectMany(ShardsOf).Distinct().Where(shard => !covered.Contains(shard))];
    }

    /// <summary>The shard of an extent, as it was then.</summary>
    public ShardId ShardOf(in SnapshotSegment segment, long extent) =>
        SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, Header.RingShards);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (SnapshotFile file in Files)
            file.Dispose();
    }

    private IEnumerable<ShardId> ShardsOf(SnapshotSegment segment)
    {
        long extents = Layout.ExtentsFor(segment.Size);
        for (long extent = 0; extent < Math.Min(extents, Header.RingShards); extent++)
            yield return ShardOf(segment, extent);
    }
}
