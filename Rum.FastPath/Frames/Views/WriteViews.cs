using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>Writes one page, or consecutive pages with one in each fragment.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct WriteRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint RequestCounter;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;

    [FieldOffset(HeaderOffsets.Token)]
    public PageVersion Version;

    /// <summary>All replicas have acknowledged the token's writes up to this number; 0 for unknown.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong ConfirmedSequence;
}

/// <summary>Makes consecutive pages read as zeros from this version on, or marks an extent as lost.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct TrimRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;

    [FieldOffset(HeaderOffsets.Token)]
    public PageVersion Version;

    /// <summary>All replicas have acknowledged the token's writes up to this number; 0 for unknown.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong ConfirmedSequence;
}

/// <summary>A Trim with flag Clone: the pages share those of another segment.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct CloneRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;

    [FieldOffset(HeaderOffsets.Token)]
    public PageVersion Version;

    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong SourceSegment;
}

/// <summary>The reply to a Write or a Trim, unless its status is Incomplete.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct WriteReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong FirstPage;

    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;

    /// <summary>The request's version, or the newer one that supersedes it.</summary>
    [FieldOffset(HeaderOffsets.Token)]
    public PageVersion Version;
}

/// <summary>The reply to a Write with status Incomplete.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct IncompleteReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Token)]
    public ulong WriteToken;

    /// <summary>A bit for each fragment to resend.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong MissingFragments;
}
