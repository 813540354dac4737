using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// Writes a silo's parts of successive snapshots. A part has the pages that changed, or, if nothing did, only names the
/// file that it repeats. One task.
/// </summary>
internal sealed class PartSaver(SnapshotShelf shelf)
{
    /// <summary>With fewer segments and extents, their lists are too short to be worth another dependency.</summary>
    public const int RepeatsFrom = 256;

    private SnapshotChain _chain = new();
    private Written? _last;

    // The last part that has its own lists.
    private sealed record Written(
        SnapshotHeader Header,
        HashSet<SegmentId> Wanted,
        uint[] CutNumbers,
        int Suspects,
        bool HasLosses
    );

    /// <summary>The segments of its last part, if that is from a snapshot with at least this number.</summary>
    public IReadOnlyList<SnapshotSegment>? SegmentsSince(ulong snapshot) =>
        snapshot != 0 && _last?.Header.Snapshot >= snapshot ? _last.Header.Segments : null;

    /// <summary>
    /// Returns when the file is durable; null if the snapshot point was given up. A part is repeated only if the header
    /// has the list from <see cref="SegmentsSince"/>. Throws the errors of the disk.
    /// </summary>
    public async Task<(long Pages, long Bytes, bool Repeats)?> SaveAsync(
        string path,
        SnapshotHeader header,
        CutReader reader,
        long nowMs,
        CancellationToken stop
    )
    {
        Written? same = _last is not null && HasSameDuty(_last.Header, header) ? _last : null;
        HashSet<SegmentId> wanted = same?.Wanted
            ?? [.. header.Segments.Select(static it => it.Id).Except(header.Extras!.Unsaved)];
        bool[] shards = new bool[ushort.MaxValue + 1];
        foreach (ShardId shard in header.Shards)
            shards[shard.Value] = true;
        await reader.RestrictAsync((segment, shard) => shards[shard.Value] && wanted.Contains(segment));
        if (
            same is not null
            && MayRepeat(same, nowMs)
            && await reader.IsUnchangedAsync(same.CutNumbers, _chain.Extents)
        )
        {
            header = header with { Segments = [], Repeats = (same.Header.Snapshot, same.Header.Cut) };
            using var repeat = new SnapshotWriter(shelf.Disk, path, header);
            repeat.Finish();
            return (0, repeat.Encoder.Bytes, true);
        }

        var written = new Written(header, wanted, await reader.NumbersAsync(), shelf.Suspects.Revision, false);
        SnapshotChain chain = _chain.Continue(shelf.Disk, wanted, nowMs, shelf.Suspects);
        using var writer = new SnapshotWriter(shelf.Disk, path, header);
        await chain.ReuseAsync(reader.SkipUnchangedAsync, writer.Encoder);
        while (await reader.NextAsync())
        {
            if (reader.Extent.Lost)
                written = written with { HasLosses = true };
            chain.Save(reader.Extent, writer.Encoder, stop);
            shelf.Watchdog.Progress();
        }
        if (!await reader.IsKeptAsync())
            return null;
        if (chain.Files.Any(shelf.Suspects.Contains))
            throw new SnapshotFileException("an earlier file that its part refers to was found damaged meanwhile");
        shelf.Watchdog.Progress(syncBytes: writer.Encoder.Bytes);
        writer.Finish();
        chain.Finish(shelf.Disk, header.Snapshot, path, writer.Encoder.Pages, nowMs);
        (_chain, _last) = (chain, written);
        return (writer.Encoder.Pages, writer.Encoder.Bytes, false);
    }

    private bool MayRepeat(Written last, long nowMs) =>
        last.Header.Segments.Count + _chain.Extents >= RepeatsFrom
        && !last.HasLosses
        && last.Suspects == shelf.Suspects.Revision
        && _chain.IsFresh(shelf.Disk, nowMs);

    private static bool HasSameDuty(SnapshotHeader one, SnapshotHeader other) =>
        ReferenceEquals(one.Segments, other.Segments)
        && one.Generation == other.Generation
        && one.Shards.SequenceEqual(other.Shards)
        && one.Extras!.Unsaved.SequenceEqual(other.Extras!.Unsaved);
}
