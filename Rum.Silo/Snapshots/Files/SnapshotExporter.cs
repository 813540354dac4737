using Rum.Core;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// Writes one snapshot as one self-contained file with one copy of each page. It holds one extent in memory, because
/// what has gone into a pipe cannot be replaced by another silo's copy.
/// </summary>
internal sealed class SnapshotExporter
{
    /// <summary>What an export has in its header in place of a silo's name.</summary>
    public const string NoSilo = "";

    private const string Advice = "; --accept-loss exports everything else";

    private readonly StoredSnapshot _snapshot;
    private readonly bool _acceptsLoss;
    private readonly byte[] _images = GC.AllocateUninitializedArray<byte>((int)Layout.ExtentSize);
    private readonly PageVersion?[] _versions = new PageVersion?[Layout.PagesPerExtent];

    /// <summary>
    /// What no file holds intact is a <see cref="SnapshotFileException"/>, now or while writing. With
    /// <paramref name="acceptsLoss"/> it is exported as lost instead.
    /// </summary>
    public SnapshotExporter(StoredSnapshot snapshot, bool acceptsLoss)
    {
        (_snapshot, _acceptsLoss) = (snapshot, acceptsLoss);
        Segments = [.. snapshot.Header.Segments.Select(snapshot.Locate)];
        if (!acceptsLoss && Segments.FirstOrDefault(static copy => copy.Missing.Count > 0) is { } incomplete)
            throw new SnapshotFileException(incomplete.WhyMissing + Advice);
    }

    public IReadOnlyList<SegmentCopy> Segments { get; }

    /// <summary>The header of the export.</summary>
    public SnapshotHeader Header =>
        _snapshot.Header with
        {
            Silo = NoSilo,
            Shards =
            [
                .. _snapshot
                    .Parts.SelectMany(static part => part.Header.Shards)
                    .Union(Segments.SelectMany(copy => copy.Missing.Select(it => _snapshot.ShardOf(copy.Segment, it)))),
            ],
        };

    /// <summary>Writes all extents; the caller finishes the file.</summary>
    public async Task WriteAsync(SnapshotEncoder encoder, ByteProgress progress, CancellationToken stop)
    {
        progress.Begin("exported", Segments.Sum(static copy => copy.Bytes));
        var block = new PageBlock();
        foreach (SegmentCopy copy in Segments)
        {
            foreach ((uint extent, SavedPart[] holders) in copy.Stored)
            {
                try
                {
                    await _snapshot.ReadAsync(
                        copy.Segment,
                        extent,
                        holders,
                        block,
                        () => Array.Clear(_versions),
                        Take,
                        stop
                    );
                }
                catch (SnapshotFileException e)
                {
                    if (!_acceptsLoss)
                        throw new SnapshotFileException(e.Message + Advice, e);
                    copy.AddMissing(extent, e.Message);
                    continue;
                }
                encoder.BeginExtent(copy.Segment.Id, extent, _snapshot.ShardOf(copy.Segment, extent));
                encoder.EndExtent(WritePages(encoder), []);
            }
            foreach (long extent in copy.Lost.Concat(copy.Missing))
                encoder.AddExtent(copy.Segment.Id, (uint)extent, SavedExtent.Lost);
        }

        void Take(PageBlock read)
        {
            for (int i = read.Next(0); i < read.About.Count; i = read.Next(i + 1))
            {
                _versions[read.PageOf(i)] = read.VersionOf(i);
                read.Image(i).CopyTo(_images.AsSpan(read.PageOf(i) * Layout.PageSize));
            }
            progress.Add(read);
        }
    }

    private ulong WritePages(SnapshotEncoder encoder)
    {
        ulong digest = 0;
        for (int page = 0; page < _versions.Length; page++)
        {
            if (_versions[page] is not { } version)
                continue;
            _images.AsSpan(page * Layout.PageSize, Layout.PageSize).CopyTo(encoder.AddPage((ushort)page, version));
            digest += SavedExtent.DigestOf(page, version);
        }
        return digest;
    }
}
