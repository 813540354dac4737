using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// How a directory lies in its segment. A silo applies a page whole, so that the one page with a file's entry decides
/// what becomes of it.
/// </summary>
/// <remarks>
/// The segment consists of runs, each of which belongs to a file or to the table. The table begins at page 0:
/// <code>
///   page 0          the header, and in its last 512 B the entry of the root folder
///   pages 1 and up  entries of 512 B, eight a page
/// </code>
/// Version 1 has no folders, and its table is the first 64 MiB. Its entries are valid in version 2, so a writer
/// migrates a directory by writing the header.
/// </remarks>
internal static class DirectoryFormat
{
    public const ulong Magic = 0x53454C49464D5552; // "RUMFILES"
    public const uint Version = 2;

    public const int EntriesPerPage = Layout.PageSize / FileEntry.Bytes;

    /// <summary>Pages of the table, without the header.</summary>
    public const int TablePagesMax = (1 << 17) - 1;

    /// <summary>The table grows by so many pages.</summary>
    public const int TablePagesStep = 64;

    /// <summary>A segment's size is a multiple of this unit, and so is the place of a run that is no smaller.</summary>
    public const int UnitShift = 20;

    /// <summary>log2 of the pages of a unit.</summary>
    public const int UnitOrder = UnitShift - Layout.PageShift;

    /// <summary>Units that the largest segment has.</summary>
    public const int Units = (int)(Layout.MaxSegmentSize >> UnitShift);

    /// <summary>log2 of its pages.</summary>
    public const int SegmentOrder = 32;

    /// <summary>Where a file ends at the latest: units that a run can name.</summary>
    public const long FileBytesMax = 1L << (UnitShift + FileRun.StartBits);
}

/// <summary>The beginning of page 0.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct DirectoryHeader
{
    public ulong Magic;
    public uint Version;

    /// <summary>Pages of the table that may be in use. It is on the silos before an entry beyond is.</summary>
    public uint Pages;

    /// <summary>Where the table is.</summary>
    public FileRunSlots Runs;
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

/// <summary>
/// A part of a file: a power of two of pages, at a multiple of its size in the file. One that is smaller than a unit
/// begins where the file does. 0: none.
/// </summary>
/// <remarks>
/// <code>
///   |first unit in the file 35                       |log2 of its units 5|first unit in the segment 24|
///   |zeros 24|log2 of its pages 3|page in that unit 8|31                 |first unit in the segment 24|
/// </code>
/// </remarks>
internal readonly record struct FileRun(ulong Word)
{
    public const int StartBits = 35;
    private const int OrderBits = 5,
        UnitBits = 24,
        Small = (1 << OrderBits) - 1,
        UnitOrder = DirectoryFormat.UnitOrder,
        PageMask = (1 << UnitOrder) - 1;

    public FileRun(long start, int order, long place)
        : this(
            order < UnitOrder
                ? Pack(((long)order << UnitOrder) | (place & PageMask), Small, place)
                : Pack(start >> UnitOrder, order - UnitOrder, place)
        ) { }

    public bool IsNone => Word == 0;

    public bool IsSmall => Code == Small;

    /// <summary>Its first page in the file.</summary>
    public long Start => IsSmall ? 0 : High << UnitOrder;

    /// <summary>log2 of its pages.</summary>
    public int Order => IsSmall ? (int)(High >> UnitOrder) & (UnitOrder - 1) : Code + UnitOrder;

    /// <summary>Its first page in the segment.</summary>
    public long Place => ((long)(Word & ((1u << UnitBits) - 1)) << UnitOrder) | (IsSmall ? High & PageMask : 0);

    public long End => Start + (1L << Order);

    private long High => (long)(Word >> (OrderBits + UnitBits));

    private int Code => (int)(Word >> UnitBits) & Small;

    public bool Has(long page) => page >= Start && page < End;

    private static ulong Pack(long high, int code, long place) =>
        ((ulong)high << (OrderBits + UnitBits)) | ((ulong)code << UnitBits) | (ulong)(place >> UnitOrder);
}

/// <summary>The runs of a file or of the table, followed by zeros.</summary>
[InlineArray(Count)]
internal struct FileRunSlots
{
    public const int Count = 28;

    private FileRun _first;
}

/// <summary>The UTF-8 of a name in its folder.</summary>
[InlineArray(BytesMax)]
internal struct FileName
{
    public const int BytesMax = 255;

    private byte _first;
}
