using Microsoft.Win32.SafeHandles;
using Rum.Core;
using Rum.Core.Snapshots;
using Rum.Core.Wire;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>
/// The blocks of one snapshot file, read once from front to end. Damaged and unreadable blocks are skipped. A file of
/// an incremental snapshot holds only the pages that changed. One task.
/// </summary>
public sealed class SnapshotFile : IDisposable
{
    private readonly SafeFileHandle _file;
    private readonly byte[] _buffer = new byte[SnapshotFormat.Block + (SnapshotFormat.PagesPerBlock * Layout.PageSize)];
    private readonly ushort[] _pages = new ushort[SnapshotFormat.PagesPerBlock];
    private readonly long _start;
    private long _step = SnapshotFormat.Block;

    private SnapshotFile(string path, SafeFileHandle file, SnapshotHeader header, long start)
    {
        (Path, _file, Header, _start) = (path, file, header, start);
        Read = (to, at) => LocalDisk.ReadFully(file, to, at);
        Length = RandomAccess.GetLength(file);
        Position = start;
    }

    /// <summary>Where it is.</summary>
    public string Path { get; }

    /// <summary>What it says of itself.</summary>
    public SnapshotHeader Header { get; }

    /// <summary>Its bytes.</summary>
    public long Length { get; }

    /// <summary>How far it was read.</summary>
    public long Position { get; private set; }

    /// <summary>Bytes that were stepped over.</summary>
    public long Damaged { get; private set; }

    /// <summary>What the disk said first, if there was something that it didn't give.</summary>
    public string? DiskError { get; private set; }

    internal delegate int ReadAt(Span<byte> to, long at);

    /// <summary>Reads from the disk; tests put a bad one in its place.</summary>
    internal ReadAt Read { get; set; }

    /// <summary>What is in it, by its footer; null before that was reached, or where it is damaged.</summary>
    public IReadOnlyList<SnapshotExtent>? Extents { get; private set; }

    /// <summary>The block that <see cref="Next"/> found.</summary>
    public SnapshotBlock Current { get; private set; }

    /// <summary>Its pages.</summary>
    public ReadOnlySpan<ushort> Pages => _pages.AsSpan(0, Current.Count);

    /// <summary>The image of one of them.</summary>
    public ReadOnlySpan<byte> Image(int index) =>
        _buffer.AsSpan(SnapshotFormat.Block + (index * Layout.PageSize), Layout.PageSize);

    /// <summary>The version of one of them; 0 where the file doesn't say.</summary>
    public PageVersion VersionOf(int index) =>
        SnapshotFormat.MarkOf(_buffer.AsSpan(0, SnapshotFormat.Block), index).Version;

    /// <summary>Opens a file; null and what is wrong with it.</summary>
    public static SnapshotFile? Open(string path, out string wrong)
    {
        SafeFileHandle? file = null;
        try
        {
            file = File.OpenHandle(path);
            byte[] front = new byte[SnapshotFormat.Block];
            int read = LocalDisk.ReadFully(file, front, 0);
            int length = SnapshotFormat.HeaderLength(front.AsSpan(0, read), out wrong);
            if (length > 0)
            {
                byte[] header = new byte[length];
                read = LocalDisk.ReadFully(file, header, 0);
                if (SnapshotFormat.ReadHeader(header.AsSpan(0, read), out wrong) is { } found)
                    return new SnapshotFile(path, file, found, length);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            wrong = $"cannot be read: {e.Message}";
        }
        file?.Dispose();
        return null;
    }

    /// <summary>The next whole block; false: there is none left.</summary>
    public bool Next()
    {
        while (Position + SnapshotFormat.Block <= Length)
        {
            Span<byte> page = _buffer.AsSpan(0, SnapshotFormat.Block);
            int front = TryRead(page, Position);
            if (front < 0)
            {
                // Twice as far each time in a row: a disk that gives nothing any more is at its end soon.
                Damaged += Math.Min(_step, Length - Position);
                Position += _step;
                _step *= 2;
                continue;
            }
            _step = SnapshotFormat.Block;
            if (front < page.Length)
                break;
            if (SnapshotFormat.TryReadBlock(page, out SnapshotBlock about, _pages) && about.Snapshot == Header.Snapshot)
            {
                Span<byte> images = _buffer.AsSpan(SnapshotFormat.Block, about.Count * Layout.PageSize);
                int read = TryRead(images, Position + SnapshotFormat.Block);
                bool whole = read == images.Length;
                if (read < 0)
                    read = images.Length;
                Position += SnapshotFormat.Block + read;
                if (whole && Checksum.Crc(0, images) == about.ImagesCrc)
                {
                    Current = about;
                    return true;
                }
                // The page of the block was right, so the length was: what follows stands behind.
                Damaged += SnapshotFormat.Block + read;
                continue;
            }
            if (SnapshotFormat.IsFooter(page))
            {
                byte[] footer = new byte[Math.Min(Length - Position, SnapshotFormat.BodyBytesMax)];
                if (TryRead(footer, Position) >= 0)
                    Extents = SnapshotFormat.ReadFooter(footer, Header.Snapshot);
                Position = Length;
                if (Extents is null)
                    Damaged += footer.Length;
                return false;
            }
            Damaged += SnapshotFormat.Block;
            Position += SnapshotFormat.Block;
        }
        Position = Length;
        // It may have been stepped over.
        if (DiskError is not null)
            Extents ??= FindFooter();
        return false;
    }

    /// <summary>
    /// Where the extents stand, by the file's end and a look at the last block of each: not all of it is read. Null: it
    /// has no whole end. Extents behind damage are left out.
    /// </summary>
    public Dictionary<(ulong Segment, uint Extent), SnapshotPlace>? FindPlaces()
    {
        if (FindFooter() is not { } extents)
            return null;
        var places = new Dictionary<(ulong, uint), SnapshotPlace>();
        Span<byte> page = _buffer.AsSpan(0, SnapshotFormat.Block);
        long position = _start;
        foreach (SnapshotExtent extent in extents)
        {
            var place = new SnapshotPlace(position, (int)extent.Blocks);
            long last = place.PositionOf(place.Blocks - 1);
            if (
                LocalDisk.ReadFully(_file, page, last) < page.Length
                || !SnapshotFormat.TryReadBlock(page, out SnapshotBlock about, _pages)
            )
                break;
            if ((about.Segment, about.Extent, about.Index) != (extent.Segment, extent.Extent, extent.Blocks - 1))
                break;
            places[(extent.Segment.Value, extent.Extent)] = place;
            position = last + SnapshotFormat.Block + ((long)about.Count * Layout.PageSize);
        }
        return places;
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private SnapshotExtent[]? FindFooter()
    {
        Span<byte> page = _buffer.AsSpan(0, SnapshotFormat.Block);
        for (
            long at = Length - SnapshotFormat.Block;
            at >= _start && Length - at <= SnapshotFormat.BodyBytesMax;
            at -= SnapshotFormat.Block
        )
        {
            if (TryRead(page, at) < page.Length)
                return null;
            // Images may stand before it: a block is told by its page, so this goes on no further than to the last one.
            if (SnapshotFormat.TryReadBlock(page, out _, _pages))
                return null;
            if (!SnapshotFormat.IsFooter(page))
                continue;
            byte[] footer = new byte[Length - at];
            if (TryRead(footer, at) < footer.Length)
                return null;
            return SnapshotFormat.ReadFooter(footer, Header.Snapshot);
        }
        return null;
    }

    /// <summary>How many bytes there are; -1: the disk doesn't give them.</summary>
    private int TryRead(Span<byte> to, long at)
    {
        try
        {
            return Read(to, at);
        }
        catch (IOException e)
        {
            DiskError ??= e.Message;
            return -1;
        }
    }
}
