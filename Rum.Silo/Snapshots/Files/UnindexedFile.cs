using Rum.Core;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// Builds the index that files of versions 1 and 2 lack, from the footer and each extent's last block.
/// </summary>
internal static class UnindexedFile
{
    public static async Task<Dictionary<(ulong, uint), SavedExtent>> LocateAsync(
        IFileReader file,
        ulong snapshot,
        long start,
        CancellationToken stop
    )
    {
        var block = new PageBlock();
        (long footerAt, SnapshotExtent[] listed) = await FindFooterAsync(
            file,
            snapshot,
            start,
            file.Length - SnapshotFormat.Block,
            stop
        );
        var extents = new Dictionary<(ulong, uint), SavedExtent>();
        long at = start;
        for (int i = 0; i < listed.Length; i++)
        {
            SnapshotExtent extent = listed[i];
            // Extents that were lost at the snapshot point are listed last, with a block that does not exist.
            if (at >= footerAt || extent.Blocks is 0 or > Layout.PagesPerExtent / SnapshotFormat.PagesPerBlock)
            {
                extents[(extent.Segment.Value, extent.Extent)] = SavedExtent.Lost;
                continue;
            }
            long last = new SnapshotPlace(at, 0).PositionOf((int)extent.Blocks - 1);
            bool intact = await TryReadAsync(file, last, block, stop) && IsOf(block, extent, extent.Blocks - 1);
            // The piece of a damaged extent is kept too: reading it reports the damage.
            int pages = (((int)extent.Blocks - 1) * SnapshotFormat.PagesPerBlock) + (intact ? block.About.Count : 1);
            extents[(extent.Segment.Value, extent.Extent)] = new(
                0,
                [new SavedPiece(snapshot, at, [(0, (ushort)pages)])]
            );
            at = last + SnapshotFormat.Block + (intact ? (long)block.About.Count * Layout.PageSize : 0);
            if (!intact && i + 1 < listed.Length)
                at = await FindStartAsync(file, listed[i + 1], at, footerAt, block, stop);
        }
        return extents;
    }

    /// <summary>Searches backwards from the page at <paramref name="last"/>.</summary>
    public static async Task<(long At, SnapshotExtent[] Extents)> FindFooterAsync(
        IFileReader file,
        ulong snapshot,
        long start,
        long last,
        CancellationToken stop
    )
    {
        var block = new PageBlock();
        long first = Math.Max(start, file.Length - SnapshotFormat.BodyBytesMax);
        for (long at = last; at >= first; at -= SnapshotFormat.Block)
        {
            if (await TryReadAsync(file, at, block, stop))
                break;
            if (!SnapshotFormat.IsFooter(block.Bytes))
                continue;
            byte[] footer = new byte[file.Length - at];
            await file.ReadAsync(footer, at, stop);
            return SnapshotFormat.ReadFooter(footer, snapshot) is { } extents
                ? (at, extents)
                : throw new SnapshotFileException($"{file.Name} is damaged: its footer fails its checksum");
        }
        throw new SnapshotFileException($"{file.Name} is truncated or damaged: its footer is missing");
    }

    // After a damaged block of unknown length, any intact block of the next extent tells where that extent starts.
    private static async Task<long> FindStartAsync(
        IFileReader file,
        SnapshotExtent next,
        long from,
        long footerAt,
        PageBlock block,
        CancellationToken stop
    )
    {
        long end = Math.Min(footerAt, from + ((next.Blocks + 2L) * SnapshotPlace.BlockBytes));
        for (long at = from; at < end; at += SnapshotFormat.Block)
            if (await TryReadAsync(file, at, block, stop) && IsOf(block, next, block.About.Index))
                return Math.Max(from, at - ((long)block.About.Index * SnapshotPlace.BlockBytes));
        return from;
    }

    private static bool IsOf(PageBlock block, SnapshotExtent extent, uint index) =>
        (block.About.Segment, block.About.Extent, block.About.Index) == (extent.Segment, extent.Extent, index);

    private static async ValueTask<bool> TryReadAsync(
        IFileReader file,
        long at,
        PageBlock block,
        CancellationToken stop
    )
    {
        Memory<byte> page = block.Bytes.AsMemory(0, SnapshotFormat.Block);
        try
        {
            if (await file.ReadAsync(page, at, stop) == page.Length)
                return block.TryParse();
        }
        catch (SnapshotFileException)
        {
            // An unreadable sector costs only the extent that it belongs to.
        }
        page.Span.Clear();
        return false;
    }
}
