using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Server;

/// <summary>
/// A segment, or one of its extents, as a replica tells a learner of it: the payload of list answers, 56 bytes each.
/// </summary>
[StructLayout(LayoutKind.Sequential, Pack = 1, Size = Size)]
internal struct CopyEntry
{
    /// <summary>Bytes of an entry.</summary>
    public const int Size = 56;

    public ulong Segment;
    public ulong Fence;
    public ulong FloorToken;
    public ulong FloorSequence;
    public ulong ConfirmedToken;
    public ulong ConfirmedSequence;
    public uint Extent;

    /// <summary>
    /// |pages 16|0 14|lost 1|sparse 1|: how many pages from the extent's first on may have been written, in
    /// <see cref="PagesPerEnd"/>s, 0: all.
    /// </summary>
    public uint Sparse;

    /// <summary>See <see cref="Sparse"/>.</summary>
    public const uint Lost = 2;

    /// <summary>See <see cref="Sparse"/>.</summary>
    public const int EndShift = 16,
        PagesPerEnd = 16;

    /// <summary>No page from here on was ever written in the extent.</summary>
    public readonly int End =>
        Sparse >> EndShift is > 0 and var ends
            ? (int)Math.Min(ends * PagesPerEnd, Layout.PagesPerExtent)
            : Layout.PagesPerExtent;

    public readonly PageVersion Floor => new(FloorToken, FloorSequence);

    public readonly PageVersion Confirmed => new(ConfirmedToken, ConfirmedSequence);
}
