using Rum.Core;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>
/// The blocks of one snapshot file, read once from front to end. Damaged and unreadable blocks are skipped. A file of
/// an incremental snapshot holds only the pages that changed. One task.
/// </summary>
/// <remarks>A released type. RUM itself reads through <see cref="SavedPart"/>, whose parsers this calls.</remarks>
public sealed class SnapshotFile : IDisposable
{
    private readonly IFileReader _file;
    private readonly PageBlock _block = new();
    private readonly long _start;

    internal SnapshotFile(IFileReader file)
    {
        (Header, _start) = SavedPart.ReadHeaderAsync(_file = file, default).GetAwaiter().GetResult();
        Position = _start;
        if (Header.Repeats is null)
            return;
        try
        {
            using SavedPart part = SavedPart.Open(LocalDisk.Instance, Path, it => SnapshotFiles.Beside(Path, it));
            Header = part.Header;
        }
        catch (SnapshotFileException e)
        {
            throw new SnapshotFileException($"{Path} cannot be used: {e.Message}", e);
        }
    }

    /// <summary>Where it is.</summary>
    public string Path => _file.Name;

    /// <summary>What it says of itself.</summary>
    public SnapshotHeader Header { get; }

    /// <summary>Its bytes.</summary>
    public long Length => _file.Length;

    /// <summary>How far it was read.</summary>
    public long Position { get; private set; }

    /// <summary>Bytes that were stepped over.</summary>
    public long Damaged { get; private set; }

    /// <summary>What the disk said first, if there was something that it didn't give.</summary>
    public string? DiskError { get; private set; }

    /// <summary>What is in it, by its footer; null before that was reached, or where it is damaged.</summary>
    public IReadOnlyList<SnapshotExtent>? Extents { get; private set; }

    /// <summary>The block that <see cref="Next"/> found.</summary>
    public SnapshotBlock Current { get; private set; }

    /// <summary>Its pages.</summary>
    public ReadOnlySpan<ushort> Pages => _block.Pages;

    /// <summary>The image of one of them.</summary>
    public ReadOnlySpan<byte> Image(int index) => _block.Image(index);

    /// <summary>The version of one of them; 0 where the file doesn't say.</summary>
    public PageVersion VersionOf(int index) => _block.VersionOf(index);

    /// <summary>Opens a file; null and what is wrong with it.</summary>
    public static SnapshotFile? Open(string path, out string wrong)
    {
        (IFileReader? file, wrong) = (null, "");
        try
        {
            return new SnapshotFile(file = LocalDisk.Instance.Open(path));
        }
        catch (SnapshotFileException e)
        {
            file?.Dispose();
            wrong = e.Message[(path.Length + 1)..];
            return null;
        }
    }

    /// <summary>The next whole block; false: there is none left.</summary>
    public bool Next()
    {
        // The step doubles while the disk fails, so that a dead one soon comes to an end.
        for (long step = 0; Position + SnapshotFormat.Block <= Length; Skip(step))
        {
            bool isReadable = TryRead(Position, SnapshotFormat.Block);
            step = Math.Max(isReadable ? 0 : 2 * step, SnapshotFormat.Block);
            if (isReadable && SnapshotFormat.IsFooter(_block.Bytes))
                break;
            if (!isReadable || !_block.TryParse() || _block.About.Snapshot != Header.Snapshot)
                continue;
            int bytes = PageBlock.LengthFor(_block.Wanted);
            if (TryRead(Position, bytes) && _block.HasIntactImages())
            {
                (Current, Position) = (_block.About, Position + bytes);
                return true;
            }
            Skip(bytes);
            step = 0;
        }
        bool reachedFooter = Position < Length;
        Position = Math.Min(Position, Length - SnapshotFormat.Block);
        if (Extents is null && TryRead(Position, SnapshotFormat.Block))
            Extents = OrDefault(
                UnindexedFile.FindFooterAsync(_file, Header.Snapshot, _start, Position, default)
            ).Extents;
        if (Extents is null && reachedFooter)
            Skip(Length);
        Position = Length;
        return false;
    }

    /// <summary>Where the extents are, up to the first whose last block is damaged. Null: it has no footer.</summary>
    public Dictionary<(ulong Segment, uint Extent), SnapshotPlace>? FindPlaces() =>
        OrDefault(UnindexedFile.LocateAsync(_file, Header.Snapshot, _start, default))
            ?.SelectMany(static extent => extent.Value.Pieces.Select(piece => (extent.Key, Place: PlaceOf(piece))))
            .TakeWhile(it =>
                TryRead(it.Place.PositionOf(it.Place.Blocks - 1), SnapshotFormat.Block) && _block.TryParse()
            )
            .ToDictionary();

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private static SnapshotPlace PlaceOf(SavedPiece piece) =>
        new(piece.Position, ((piece.Runs[0].Count - 1) / SnapshotFormat.PagesPerBlock) + 1);

    private void Skip(long bytes)
    {
        bytes = Math.Min(bytes, Length - Position);
        (Damaged, Position) = (Damaged + bytes, Position + bytes);
    }

    private bool TryRead(long at, int bytes)
    {
        return OrDefault(ReadAsync()) == bytes;

        async Task<int> ReadAsync() => await _file.ReadAsync(_block.Bytes.AsMemory(0, bytes), at, default);
    }

    private T? OrDefault<T>(Task<T> read)
    {
        try
        {
            return read.GetAwaiter().GetResult();
        }
        catch (SnapshotFileException e)
        {
            DiskError ??= e.InnerException?.Message;
            return default;
        }
    }
}
