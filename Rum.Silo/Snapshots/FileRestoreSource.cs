using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>
/// Restores from files. It verifies them first, and takes each segment from the newest snapshot that holds all of it.
/// </summary>
/// <param name="entries">The snapshots to consider, newest first. The first one says which segments there are.</param>
internal sealed class FileRestoreSource(
    SnapshotCatalog catalog,
    IReadOnlyList<CatalogEntry> entries,
    Action<string> notice
) : IRestoreSource
{
    private readonly List<StoredSnapshot> _opened = [];
    private readonly List<SegmentCopy> _chosen = [];

    public SnapshotHeader Header => entries[0].Header;

    public ByteProgress Progress { get; } = new();

    public bool VerifiesFirst => true;

    public IReadOnlyList<(SnapshotSegment Segment, SnapshotHeader From)> Prepare(
        SnapshotSegment[] selected,
        bool acceptLoss,
        CancellationToken stop
    )
    {
        StoredSnapshot newest = Snapshot(0);
        SegmentCopy[] copies = [.. selected.Select(newest.Locate)];
        Progress.Begin("checked", copies.Sum(static copy => copy.Bytes));
        _chosen.AddRange(copies.Select(copy => Choose(copy, stop)));
        SegmentCopy[] incomplete = [.. _chosen.Where(static copy => copy.Missing.Count > 0)];
        if (incomplete.Length > 0 && !acceptLoss)
        {
            throw new SnapshotFileException(
                $"{incomplete[0].WhyMissing}\nNothing was changed. No file given holds an intact copy of "
                    + $"{incomplete.Sum(static copy => copy.Missing.Count)} extents of {incomplete.Length} segments, "
                    + $"such as {incomplete[0].Segment.Title}. With --accept-loss they come back as lost."
            );
        }
        if (newest.Parts.Count == 0 && copies.Length == 0)
            throw new SnapshotFileException($"{newest.Problems[0]}\nNothing was changed.");
        IEnumerable<string> damage = copies.Select(static copy => copy.WhyMissing).Where(static why => why.Length > 0);
        foreach (string problem in _opened.SelectMany(static it => it.Problems).Union(damage).Take(20))
            notice(problem);
        return [.. _chosen.Select(static copy => (copy.Segment, copy.Snapshot.Header))];
    }

    public IReadOnlyList<(SnapshotSegment Segment, long Extent)> Read(Action<PageBlock> take, CancellationToken stop)
    {
        Progress.Begin("restored", _chosen.Sum(static copy => copy.Bytes));
        var block = new PageBlock();
        Action<PageBlock> counted = take + Progress.Add;
        foreach (SegmentCopy copy in _chosen)
        {
            foreach ((uint extent, SavedPart[] intact) in copy.Stored)
                copy.Snapshot.ReadAsync(copy.Segment, extent, intact, block, null, counted, stop)
                    .GetAwaiter()
                    .GetResult();
        }
        return
        [
            .. _chosen.SelectMany(static copy =>
                copy.Lost.Concat(copy.Missing).Order().Select(it => (copy.Segment, it))
            ),
        ];
    }

    public void Dispose() => _opened.ForEach(static snapshot => snapshot.Dispose());

    // Where no snapshot holds all of a segment, the newest one gives what it has.
    private SegmentCopy Choose(SegmentCopy newest, CancellationToken stop)
    {
        Check(newest, stop);
        for (int i = 1; i < entries.Count && !newest.IsWhole; i++)
        {
            if (
                Snapshot(i).Find(newest.Segment) is not { } segment
                || Snapshot(i).Locate(segment) is not { IsWhole: true } older
            )
                continue;
            Check(older, stop);
            if (older.IsWhole)
                return older;
        }
        return newest;
    }

    private void Check(SegmentCopy copy, CancellationToken stop) =>
        copy.Snapshot.CheckAsync(copy, Progress, stop).GetAwaiter().GetResult();

    private StoredSnapshot Snapshot(int index)
    {
        while (_opened.Count <= index)
            _opened.Add(catalog.Open(entries[_opened.Count]));
        return _opened[index];
    }
}
