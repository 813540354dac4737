using Rum.Core;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Files;

/// <summary>A block of an extent, and the images in it that are current.</summary>
internal readonly record struct BlockPlace(
    ulong File,
    long Position,
    ulong Segment,
    uint Extent,
    uint Index,
    ulong Wanted
);

/// <summary>
/// One silo's part of one snapshot: its file, and the earlier files to which that refers. Every checksum is verified
/// as it is read; a failure is a <see cref="SnapshotFileException"/>. One task.
/// </summary>
internal sealed partial class SavedPart : IDisposable
{
    private readonly Func<ulong, CancellationToken, ValueTask<IFileReader>> _open;
    private readonly Dictionary<ulong, IFileReader> _files = [];
    private readonly HashSet<ShardId> _shards;

    private SavedPart(
        IFileReader file,
        SnapshotHeader header,
        Dictionary<(ulong Segment, uint Extent), SavedExtent> extents,
        Func<ulong, CancellationToken, ValueTask<IFileReader>> open
    )
    {
        (Name, Header, Extents, _open) = (file.Name, header, extents, open);
        _files[header.Snapshot] = file;
        _shards = [.. header.Shards];
    }

    public string Name { get; }

    public SnapshotHeader Header { get; private set; }

    /// <summary>Extents of its shards that are not here are zeros.</summary>
    public IReadOnlyDictionary<(ulong Segment, uint Extent), SavedExtent> Extents { get; private set; }

    /// <summary>The earlier file whose segments and index it repeats; 0 for none.</summary>
    public ulong Original { get; private init; }

    /// <summary>The numbers of the files that hold its pages, and <see cref="Original"/>.</summary>
    public IEnumerable<ulong> Files =>
        Extents
            .Values.SelectMany(static extent => extent.Pieces)
            .Select(static piece => piece.File)
            .Union(Original == 0 ? [] : [Original]);

    /// <summary>
    /// Reads the header and the index. Takes over the file; <paramref name="open"/> opens earlier ones.
    /// </summary>
    public static async Task<SavedPart> OpenAsync(
        IFileReader file,
        Func<ulong, CancellationToken, ValueTask<IFileReader>> open,
        CancellationToken stop
    )
    {
        try
        {
            (SnapshotHeader header, int length) = await ReadHeaderAsync(file, stop);
            Dictionary<(ulong, uint), SavedExtent> extents = header.Extras is null
                ? await UnindexedFile.LocateAsync(file, header.Snapshot, length, stop)
                : await ReadIndexAsync(file, header.Snapshot, stop);
            if (header.Repeats is not { } repeats)
                return new SavedPart(file, header, extents, open);

            using IFileReader earlier = await open(repeats.Snapshot, stop);
            SnapshotHeader original = (await ReadHeaderAsync(earlier, stop)).Header;
            if ((original.Cut, original.Silo) != (repeats.Cut, header.Silo) || original.Repeats is not null)
                throw new SnapshotFileException($"{file.Name} refers to {earlier.Name}, which has been replaced");
            extents = await ReadIndexAsync(earlier, repeats.Snapshot, stop);
            return new SavedPart(file, header.CompletedBy(original), extents, open) { Original = repeats.Snapshot };
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Opens a file on a disk of this machine; <paramref name="pathOf"/> locates earlier ones.</summary>
    public static SavedPart Open(ISnapshotDisk disk, string path, Func<ulong, string> pathOf)
    {
        SavedPart? part = null;
        return part = OpenAsync(disk.Open(path), (number, _) => new(disk.Open(PathOf(number))), default)
            .GetAwaiter()
            .GetResult();

        // Its own file may have been renamed.
        string PathOf(ulong number) => number == part?.Header.Snapshot ? path : pathOf(number);
    }

    public static async Task<(SnapshotHeader Header, int Length)> ReadHeaderAsync(
        IFileReader file,
        CancellationToken stop
    )
    {
        byte[] bytes = new byte[SnapshotFormat.Block];
        int read = await file.ReadAsync(bytes, 0, stop);
        int length = SnapshotFormat.HeaderLength(bytes.AsSpan(0, read), out string wrong);
        if (length > bytes.Length)
            read = await file.ReadAsync(bytes = new byte[length], 0, stop);
        return length > 0 && SnapshotFormat.ReadHeader(bytes.AsSpan(0, read), out wrong) is { } header
            ? (header, length)
            : throw new SnapshotFileException($"{file.Name} {wrong}");
    }

    /// <summary>The <see cref="Original"/> of a local file, without reading that; 0 also on errors.</summary>
    public static ulong OriginalOf(ISnapshotDisk disk, string path)
    {
        return ReadAsync().GetAwaiter().GetResult();

        async Task<ulong> ReadAsync()
        {
            try
            {
                using IFileReader file = disk.Open(path);
                byte[] front = new byte[SnapshotFormat.Block];
                int read = await file.ReadAsync(front, 0, default);
                if (!SnapshotFormat.IsRepeat(front.AsSpan(0, read)))
                    return 0;
                SnapshotHeader header = (await ReadHeaderAsync(file, default)).Header;
                await ReadIndexAsync(file, header.Snapshot, default);
                return header.Repeats?.Snapshot ?? 0;
            }
            catch (SnapshotFileException)
            {
                return 0;
            }
        }
    }

    public bool Covers(ShardId shard) => _shards.Contains(shard);

    /// <summary>The blocks that hold the pages of an extent; none if it is empty or lost.</summary>
    public IEnumerable<BlockPlace> BlocksOf(ulong segment, uint extent)
    {
        foreach (SavedPiece piece in Extents.GetValueOrDefault((segment, extent))?.Pieces ?? [])
        {
            var place = new BlockPlace(piece.File, piece.Position, segment, extent, 0, 0);
            foreach ((ushort first, ushort count) in piece.Runs)
            {
                for (int at = first, taken; at < first + count; at += taken)
                {
                    (int block, int image) = Math.DivRem(at, SnapshotFormat.PagesPerBlock);
                    if (block != place.Index && place.Wanted != 0)
                        yield return place;
                    taken = Math.Min(first + count - at, SnapshotFormat.PagesPerBlock - image);
                    place = place with
                    {
                        Position = new SnapshotPlace(piece.Position, 0).PositionOf(block),
                        Index = (uint)block,
                        Wanted = (block == place.Index ? place.Wanted : 0) | (PageBlock.FirstImages(taken) << image),
                    };
                }
            }
            yield return place;
        }
    }

    /// <summary>Reads a block, or with <paramref name="images"/> false only its page numbers and versions.</summary>
    public async ValueTask ReadAsync(BlockPlace place, PageBlock into, bool images, CancellationToken stop)
    {
        try
        {
            await ReadBlockAsync(place, into, images, stop);
        }
        catch (SnapshotFileException) when (_damaged is not null && _reports++ < ReportsMax)
        {
            await _damaged(place.File, place.Position);
            throw;
        }
    }

    private async ValueTask ReadBlockAsync(BlockPlace place, PageBlock into, bool images, CancellationToken stop)
    {
        if (!_files.TryGetValue(place.File, out IFileReader? file))
            _files[place.File] = file = await _open(place.File, stop);
        int length = images ? PageBlock.LengthFor(place.Wanted) : SnapshotFormat.Block;
        if (await file.ReadAsync(into.Bytes.AsMemory(0, length), place.Position, stop) < length)
            throw new SnapshotFileException($"{file.Name} is truncated: it ends at byte {file.Length}");
        if (
            !into.TryParse()
            || (into.About.Snapshot, into.About.Segment.Value, into.About.Extent, into.About.Index)
                != (SnapshotFiles.SnapshotOf(place.File), place.Segment, place.Extent, place.Index)
            || !into.TryWant(place.Wanted)
            || (images && !into.HasIntactImages())
        )
            throw new SnapshotFileException(
                $"{file.Name} is damaged: the block at byte {place.Position} fails its checksum"
            );
    }

    /// <summary>The <see cref="SavedExtent.Digest"/> of an extent, also in files before version 3.</summary>
    public async ValueTask<ulong> DigestAsync(ulong segment, uint extent, PageBlock buffer, CancellationToken stop)
    {
        if (Header.Extras is not null)
            return Extents.GetValueOrDefault((segment, extent))?.Digest ?? 0;
        ulong digest = 0;
        foreach (BlockPlace place in BlocksOf(segment, extent))
        {
            await ReadAsync(place, buffer, images: false, stop);
            for (int i = 0; i < buffer.About.Count; i++)
                digest += SavedExtent.DigestOf(buffer.PageOf(i), buffer.VersionOf(i));
        }
        return digest;
    }

    /// <summary>Closes the files. They are opened again when needed.</summary>
    public void Dispose()
    {
        foreach (IFileReader file in _files.Values)
            file.Dispose();
        _files.Clear();
    }

    private static async Task<Dictionary<(ulong, uint), SavedExtent>> ReadIndexAsync(
        IFileReader file,
        ulong snapshot,
        CancellationToken stop
    )
    {
        byte[] tail = new byte[SnapshotTail.TrailerBytes];
        await file.ReadAsync(tail, file.Length - tail.Length, stop);
        long footer = SnapshotTail.FooterPosition(tail);
        if (footer <= 0 || footer >= file.Length || file.Length - footer > 2L * SnapshotFormat.BodyBytesMax)
            throw new SnapshotFileException($"{file.Name} is truncated or damaged: its index is missing");
        await file.ReadAsync(tail = new byte[file.Length - footer], footer, stop);
        return SnapshotTail.Read(tail, snapshot)
            ?? throw new SnapshotFileException($"{file.Name} is damaged: its index fails its checksum");
    }
}
