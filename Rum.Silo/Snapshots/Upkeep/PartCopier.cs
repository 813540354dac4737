using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Council;
using Rum.Silo.Snapshots.Files;
using Rum.Silo.Snapshots.Recovery;

namespace Rum.Silo.Snapshots.Upkeep;

/// <summary>
/// Copies shards of one snapshot from other silos' files into a repair file. It never reads a silo's memory, whose
/// pages may be newer. It holds one block of each source file of an extent. Used once.
/// </summary>
internal sealed class PartCopier(SnapshotShelf shelf, JobSources sources, ClusterView view, SiloId self)
{
    private readonly List<PageBlock> _blocks = [];

    /// <summary>
    /// Returns the length of the durable file. <see cref="SnapshotFileException"/> and
    /// <see cref="CouncilUnreachableException"/> are about a source, and other I/O errors about this disk.
    /// </summary>
    public async Task<long> CopyAsync(IReadOnlyList<DutySource> work, CancellationToken stop)
    {
        ulong snapshot = work[0].Snapshot;
        var parts = new List<(SavedPart Part, ShardId Shard)>();
        // A source that fails is marked bad or dead, so the next attempt is given another.
        foreach (DutySource it in work)
            parts.Add((await sources.OpenAsync(snapshot, it.Silos.First, it.Shard, stop), it.Shard));
        SnapshotHeader header = parts[0].Part.Header with
        {
            Silo = view.Members.First(it => it.Id == self).Name,
            Shards = [.. work.Select(static it => it.Shard)],
        };
        using var writer = new SnapshotWriter(shelf.Disk, NextPath(snapshot), header);
        foreach (IGrouping<SavedPart, ShardId> shards in parts.GroupBy(static it => it.Part, static it => it.Shard))
        {
            ILookup<ShardId, (ulong, uint)> extents = shards.Key.ExtentsByShard();
            foreach (ShardId shard in shards)
            {
                foreach ((ulong, uint) extent in extents[shard])
                    await CopyExtentAsync(shards.Key, shard, extent, writer.Encoder, stop);
            }
        }
        writer.Finish();
        return writer.Encoder.Bytes;
    }

    private string NextPath(ulong snapshot) =>
        Enumerable
            .Range(1, SnapshotFiles.RepairsMax)
            .Select(repair => SnapshotFiles.Repair(snapshot, repair))
            .Where(file => shelf.Stat(view, file) is null)
            .Select(file => SnapshotFiles.PathOf(shelf.Directory, view, file))
            .FirstOrDefault()
        ?? throw new IOException($"snapshot {snapshot} was repaired {SnapshotFiles.RepairsMax} times on this disk");

    // Each file has its pages in ascending order, and the new one needs them so too.
    private async Task CopyExtentAsync(
        SavedPart part,
        ShardId shard,
        (ulong Segment, uint Number) extent,
        SnapshotEncoder encoder,
        CancellationToken stop
    )
    {
        if (part.Extents[extent].IsLost)
        {
            encoder.AddExtent(new SegmentId(extent.Segment), extent.Number, SavedExtent.Lost);
            return;
        }
        var next = new PriorityQueue<(Queue<BlockPlace> Places, PageBlock Block, int Image), int>();
        foreach (
            IEnumerable<BlockPlace> file in part.BlocksOf(extent.Segment, extent.Number).GroupBy(static it => it.File)
        )
        {
            if (_blocks.Count == next.Count)
                _blocks.Add(new PageBlock());
            await ReadNextAsync(new Queue<BlockPlace>(file), _blocks[next.Count]);
        }
        encoder.BeginExtent(new SegmentId(extent.Segment), extent.Number, shard);
        ulong digest = 0;
        while (next.TryDequeue(out (Queue<BlockPlace> Places, PageBlock Block, int Image) at, out int page))
        {
            PageVersion version = at.Block.VersionOf(at.Image);
            at.Block.Image(at.Image).CopyTo(encoder.AddPage((ushort)page, version));
            digest += SavedExtent.DigestOf(page, version);
            if ((at.Image = at.Block.Next(at.Image + 1)) < at.Block.About.Count)
                next.Enqueue(at, at.Block.PageOf(at.Image));
            else if (at.Places.Count > 0)
                await ReadNextAsync(at.Places, at.Block);
        }
        encoder.EndExtent(digest, []);

        async Task ReadNextAsync(Queue<BlockPlace> places, PageBlock block)
        {
            await part.ReadAsync(places.Dequeue(), block, images: true, stop);
            next.Enqueue((places, block, block.Next(0)), block.PageOf(block.Next(0)));
        }
    }
}
