using Rum.Core;
using Rum.Core.Snapshots;

namespace Rum.Silo.Snapshots.Files;

/// <content>
/// A finished file never changes, because later snapshots and running readers refer to positions in it. A repair adds a
/// self-contained file instead, whose shards replace those of the files before it.
/// </content>
internal sealed partial class SavedPart
{
    // The silo scrubs its files after the first report, and finds the rest itself.
    private const int ReportsMax = 64;

    private Func<ulong, long, ValueTask>? _damaged;
    private int _reports;

    /// <summary>Opens all that a silo has of a snapshot. Throws only if none of its files can be used.</summary>
    /// <param name="silo">The silo's name.</param>
    /// <param name="snapshot">The snapshot's number.</param>
    /// <param name="open">Opens one of the silo's files by its number.</param>
    /// <param name="damaged">Receives the file and position of what cannot be read, now or later.</param>
    /// <param name="stop">Cancels it.</param>
    public static async Task<SavedPart> OpenWithRepairsAsync(
        string silo,
        ulong snapshot,
        Func<ulong, CancellationToken, ValueTask<IFileReader>> open,
        Func<ulong, long, ValueTask> damaged,
        CancellationToken stop
    )
    {
        SavedPart? all = null;
        SnapshotFileException? failure = null;
        for (int repair = 0; repair <= SnapshotFiles.RepairsMax; repair++)
        {
            ulong number = SnapshotFiles.Repair(snapshot, repair);
            IFileReader? file = null;
            try
            {
                file = await open(number, stop);
                using SavedPart next = await OpenAsync(file, open, stop);
                if (next.Header.Silo != silo || next.Header.Snapshot != snapshot)
                    throw new SnapshotFileException($"{next.Name} is not that silo's part of snapshot {snapshot}");
                all ??= next;
                if (repair > 0)
                    all.Overlay(next, number);
            }
            catch (SnapshotFileException e)
            {
                if (file is null && repair > 0)
                    break;
                failure ??= e;
                await damaged(number, 0);
            }
        }
        if (all is null)
            throw failure!;
        all._damaged = damaged;
        return all;
    }

    /// <summary>Its extents by shard.</summary>
    public ILookup<ShardId, (ulong Segment, uint Extent)> ExtentsByShard() =>
        (
            from key in Extents.Keys
            join segment in Header.Segments on key.Segment equals segment.Id.Value
            select (Shard: SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, key.Extent, Header.RingShards), key)
        ).ToLookup(static it => it.Shard, static it => it.key);

    private void Overlay(SavedPart repair, ulong file)
    {
        var extents = ExtentsByShard()
            .Where(it => !repair.Covers(it.Key))
            .SelectMany(static it => it)
            .ToDictionary(static key => key, key => Extents[key]);
        foreach (((ulong, uint) key, SavedExtent extent) in repair.Extents)
            extents[key] = extent with { Pieces = [.. extent.Pieces.Select(it => it with { File = file })] };
        _shards.UnionWith(repair.Header.Shards);
        (Extents, Header) = (extents, Header with { Shards = [.. _shards] });
    }
}
