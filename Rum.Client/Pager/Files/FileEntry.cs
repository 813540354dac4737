using System.Runtime.InteropServices;
using System.Text;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// A file, a folder or a further name of a file, as the table stores it. An entry without a name lives for as long as
/// a link refers to it.
/// </summary>
[StructLayout(LayoutKind.Explicit, Size = Bytes)]
internal struct FileEntry
{
    public const int Bytes = 512;

    /// <summary>The mode of a further name, whose <see cref="Length"/> is the slot of its file.</summary>
    public const uint Link = 0xE000;

    // A file of several TiB can have more runs, and then keeps no times and no owner.
    private const int RunsBesideStamps = 24;
    private const int FolderBits = 24;

    [FieldOffset(0)]
    public FileState State;

    [FieldOffset(1)]
    private byte _nameBytes;

    [FieldOffset(2)]
    private ushort _mode;

    // |generation 8|slot of its folder, plus 1, 24|
    [FieldOffset(4)]
    private uint _place;

    /// <summary>As of the last flush.</summary>
    [FieldOffset(8)]
    public long Length;

    /// <summary>
    /// Invariant: what the runs have from here on is zeros. It is on the silos before anything beyond is written, and
    /// beyond the page in which the file ends before anything behind its length is.
    /// </summary>
    [FieldOffset(16)]
    public long Reach;

    // Version 2 inverts it. A program that has read version 1 then takes the file for deleted, and misreads no run.
    [FieldOffset(24)]
    private long _created;

    [FieldOffset(32)]
    private FileRunSlots _runs;

    [FieldOffset(32 + (RunsBesideStamps * sizeof(ulong)))]
    private FileStamps _stamps;

    [FieldOffset(256)]
    private FileName _name;

    [FieldOffset(511)]
    private byte _runCount;

    public FileEntry(FileRecord file)
    {
        (State, Length, Reach) = (file.State, file.Target?.Slot ?? file.Length, file.Reach);
        (_mode, _created) = ((ushort)file.Mode, ~file.Created);
        _place = ((uint)file.Generation << FolderBits) | (uint)((file.Folder?.Slot ?? FileRecord.RootSlot) + 1);
        (_runs, _runCount) = (file.Runs.Slots, (byte)file.Runs.Count);
        if (HasStamps)
            _stamps = file.Stamps;
        _nameBytes = (byte)Encoding.UTF8.GetBytes(file.Name, _name);
    }

    /// <summary>In milliseconds since 1970. No two files of a directory have the same.</summary>
    public readonly long Created => IsVersion2 ? ~_created : _created;

    public readonly uint Mode => IsVersion2 ? _mode : FileModes.Default;

    public readonly int FolderSlot => (int)(_place & ((1u << FolderBits) - 1)) - 1;

    /// <summary>See <see cref="FileRecord.Generation"/>.</summary>
    public readonly byte Generation => (byte)(_place >> FolderBits);

    public readonly string Name => Encoding.UTF8.GetString(((ReadOnlySpan<byte>)_name)[.._nameBytes]);

    public readonly FileStamps Stamps => HasStamps ? _stamps : FileStamps.At(Created * 1_000_000);

    /// <summary>Where its bytes are. Those in no run are zeros.</summary>
    public readonly FileRunSlots Runs
    {
        get
        {
            FileRunSlots runs = _runs;
            if (HasStamps)
                ((Span<FileRun>)runs)[RunsBesideStamps..].Clear();
            return runs;
        }
    }

    public readonly bool IsSound =>
        State <= FileState.Deleted
        && (IsVersion2 || _nameBytes > 0)
        && Length is >= 0 and <= DirectoryFormat.FileBytesMax
        && Reach is >= 0 and <= DirectoryFormat.FileBytesMax;

    private readonly bool IsVersion2 => _created < 0;

    private readonly bool HasStamps => IsVersion2 && _runCount <= RunsBesideStamps;
}
