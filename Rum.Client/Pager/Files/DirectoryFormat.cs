using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// How a directory lies in its segment. A silo applies a page whole, so that the one page with a file's entry decides
/// what becomes of it.
/// </summary>
/// <remarks>
/// <code>
///   page 0             header
///   pages 1 to 16,383  table: entries of 512 B, eight a page; the first Pages of them may be in use
///   from 64 MiB on     runs of files, in units of 1 MiB, each at a multiple of its size
/// </code>
/// </remarks>
internal static class DirectoryFormat
{
    public const ulong Magic = 0x53454C49464D5552; // "RUMFILES"
    public const uint Version = 1;

    public const int EntriesPerPage = Layout.PageSize / FileEntry.Bytes;

    /// <summary>Pages of the table.</summary>
    public const int TablePagesMax = Layout.PagesPerExtent - 1;

    /// <summary>By so many pages the part of the table that is read at opening grows.</summary>
    public const int TablePagesStep = 64;

    public const int UnitShift = 20;

    /// <summary>Units that the largest segment has.</summary>
    public const int Units = (int)(Layout.MaxSegmentSize >> UnitShift);

    /// <summary>log2 of the units that header and table take.</summary>
    public const int TableOrder = Layout.ExtentShift - UnitShift;

    /// <summary>Where a file ends at the latest: units that a run can name.</summary>
    public const long FileBytesMax = 1L << (UnitShift + FileRun.StartBits);
}

/// <summary>Page 0.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct DirectoryHeader
{
    public ulong Magic;
    public uint Version;

    /// <summary>Pages of the table that may be in use. It is on the silos before an entry beyond is.</summary>
    public uint Pages;
}

/// <summary>What an entry of the table says of its file.</summary>
internal enum FileState : byte
{
    /// <summary>There is none.</summary>
    Free,

    /// <summary>It is there.</summary>
    File,

    /// <summary>
    /// It is there, and became shorter: what is in its runs beyond its length is still to be dropped.
    /// </summary>
    Cut,

    /// <summary>It was deleted: its runs are still to be dropped.</summary>
    Deleted,
}

/// <summary>A file in the table.</summary>
[StructLayout(LayoutKind.Sequential, Size = Bytes)]
internal unsafe struct FileEntry
{
    public const int Bytes = 512;

    public FileState State;
    public byte NameBytes;
    public ushort Reserved0;
    public uint Reserved1;

    /// <summary>As of the last flush.</summary>
    public long Length;

    /// <summary>
    /// Invariant: what the runs have from here on is zeros. It is on the silos before anything beyond is written, and
    /// beyond the page in which the file ends before anything behind its length is.
    /// </summary>
    public long Reach;

    /// <summary>When it was created, in milliseconds since 1970; no two files of a directory have the same.</summary>
    public long Created;

    /// <summary>Where its bytes are; those in no run are zeros.</summary>
    public FileRunSlots Runs;

    /// <summary>UTF-8.</summary>
    public FileName Name;
}

/// <summary>
/// A part of a file, a power of two of units at a multiple of its size in the file and in the segment. 0: none.
/// </summary>
/// <remarks>|first unit in the file 35|log2 of its units 5|first unit in the segment 24|</remarks>
internal readonly record struct FileRun(ulong Word)
{
    public const int StartBits = 35;
    private const int OrderBits = 5,
        UnitBits = 24;

    public FileRun(long start, int order, uint unit)
        : this(((ulong)start << (OrderBits + UnitBits)) | ((ulong)order << UnitBits) | unit) { }

    public bool IsNone => Word == 0;

    public long Start => (long)(Word >> (OrderBits + UnitBits));

    public int Order => (int)(Word >> UnitBits) & ((1 << OrderBits) - 1);

    public uint Unit => (uint)Word & ((1u << UnitBits) - 1);

    public long End => Start + (1L << Order);

    public bool Has(long unit) => unit >= Start && unit < End;
}

/// <summary>See <see cref="FileEntry.Runs"/>.</summary>
[InlineArray(Count)]
internal struct FileRunSlots
{
    public const int Count = 28;

    private FileRun _first;
}

/// <summary>See <see cref="FileEntry.Name"/>.</summary>
[InlineArray(BytesMax)]
internal struct FileName
{
    public const int BytesMax = 255;

    private byte _first;
}
