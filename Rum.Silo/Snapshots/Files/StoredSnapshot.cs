using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Snapshots.Files;

/// <summary>What one snapshot holds of a segment. Extents that are in none of the lists are zeros.</summary>
internal sealed record SegmentCopy(StoredSnapshot Snapshot, SnapshotSegment Segment)
{
    /// <summary>Extents with pages, and the parts that hold each, in the order in which to try them.</summary>
    public List<(uint Extent, SavedPart[] Parts)> Stored { get; } = [];

    /// <summary>Extents that were already lost at the snapshot point.</summary>
    public List<long> Lost { get; } = [];

    /// <summary>Extents that no available file holds intact.</summary>
    public List<long> Missing { get; } = [];

    /// <summary>Why the first of <see cref="Missing"/> is missing.</summary>
    public string WhyMissing { get; set; } = "";

    public bool IsWhole => Lost.Count + Missing.Count == 0;

    /// <summary>The bytes of its stored pages.</summary>
    public long Bytes =>
        Stored.Sum(it => (long)it.Parts[0].Extents[(Segment.Id.Value, it.Extent)].Pages) << Layout.PageShift;

    public void AddMissing(long extent, string why)
    {
        Missing.Add(extent);
        WhyMissing = WhyMissing.Length > 0 ? WhyMissing : why;
    }
}

/// <summary>One snapshot, as the parts of it that could be opened hold it. One task.</summary>
/// <param name="problems">Why other parts could not be opened.</param>
internal sealed class StoredSnapshot(SnapshotHeader header, List<SavedPart> parts, List<string> problems) : IDisposable
{
    private readonly HashSet<ShardId> _lostShards = [.. header.Lost];
    private readonly HashSet<SegmentId> _unsaved = [.. header.Extras?.Unsaved ?? []];
    private readonly Dictionary<SavedPart, string> _unreachable = [];
    private Dictionary<(KeyOwner, UInt128), SnapshotSegment>? _byName;

    public SnapshotHeader Header => header;

    public IReadOnlyList<SavedPart> Parts => parts;

    /// <summary>The parts that could not be opened, and damage that another copy made up for.</summary>
    public IReadOnlyList<string> Problems => problems;

    /// <summary>The segment that has the same name and owner as one of another snapshot.</summary>
    public SnapshotSegment? Find(SnapshotSegment like)
    {
        _byName ??= header.Segments.DistinctBy(NameOf).ToDictionary(NameOf);
        return _byName.TryGetValue(NameOf(like), out SnapshotSegment found) ? found : null;
    }

    public ShardId ShardOf(in SnapshotSegment segment, long extent) =>
        SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, header.RingShards);

    /// <summary>Whether the header itself says that an extent was lost at the snapshot point.</summary>
    public bool WasLost(in SnapshotSegment segment, long extent) =>
        _unsaved.Contains(segment.Id) || _lostShards.Contains(ShardOf(segment, extent));

    /// <summary>Finds a segment's extents in the indexes, without reading any page.</summary>
    public SegmentCopy Locate(SnapshotSegment segment)
    {
        var copy = new SegmentCopy(this, segment);
        for (uint extent = 0; extent < Layout.ExtentsFor(segment.Size); extent++)
        {
            (ShardId shard, (ulong, uint) key) = (ShardOf(segment, extent), (segment.Id.Value, extent));
            SavedPart[] holders =
            [
                .. parts.Where(it => it.Covers(shard) && it.Extents.GetValueOrDefault(key)?.IsLost != true),
            ];
            if (WasLost(segment, extent) || (holders.Length == 0 && parts.Exists(part => part.Covers(shard))))
                copy.Lost.Add(extent);
            else if (holders.Length == 0)
                copy.AddMissing(extent, copy.Missing.Count > 0 ? "" : WhyUncovered());
            else if (holders[0].Extents.ContainsKey(key))
                copy.Stored.Add((extent, holders));
        }
        return copy;
    }

    /// <summary>Reads all of a copy, and leaves in it for each extent only the part that holds it intact.</summary>
    public async Task CheckAsync(SegmentCopy copy, ByteProgress progress, CancellationToken stop)
    {
        var block = new PageBlock();
        (uint, SavedPart[])[] stored = [.. copy.Stored];
        copy.Stored.Clear();
        foreach ((uint extent, SavedPart[] holders) in stored)
        {
            try
            {
                SavedPart intact = await ReadAsync(copy.Segment, extent, holders, block, null, progress.Add, stop);
                if (intact.Extents.ContainsKey((copy.Segment.Id.Value, extent)))
                    copy.Stored.Add((extent, [intact]));
            }
            catch (SnapshotFileException e)
            {
                copy.AddMissing(extent, e.Message);
            }
        }
    }

    /// <summary>
    /// Reads an extent from the first part that holds it intact, and returns that part. <paramref name="restart"/> is
    /// called before each attempt. Throws <see cref="SnapshotFileException"/> if there is no such part.
    /// </summary>
    public async Task<SavedPart> ReadAsync(
        SnapshotSegment segment,
        uint extent,
        SavedPart[] holders,
        PageBlock block,
        Action? restart,
        Action<PageBlock> take,
        CancellationToken stop
    )
    {
        var failures = new List<string>();
        foreach (SavedPart part in holders)
        {
            try
            {
                if (_unreachable.TryGetValue(part, out string? why))
                    throw new SnapshotFileException(why);
                restart?.Invoke();
                foreach (BlockPlace place in part.BlocksOf(segment.Id.Value, extent))
                {
                    await part.ReadAsync(place, block, images: true, stop);
                    take(block);
                }
                problems.AddRange(failures.Except(problems).Take(problems.Count < 100 ? 1 : 0).ToArray());
                return part;
            }
            catch (Exception e) when (e is SnapshotFileException or CouncilUnreachableException)
            {
                failures.Add(e.Message);
                if (e is CouncilUnreachableException)
                    _unreachable[part] = e.Message;
            }
        }
        throw new SnapshotFileException(string.Join("; ", failures));
    }

    public void Dispose() => parts.ForEach(static part => part.Dispose());

    private static (KeyOwner, UInt128) NameOf(SnapshotSegment segment) => (KeyOwner.Of(segment.Id.Value), segment.Key);

    private string WhyUncovered() =>
        problems.Count > 0
            ? problems[0]
            : $"some shards of snapshot {header.Name} are in none of the {parts.Count} files given: "
                + "is another silo's directory missing?";
}
