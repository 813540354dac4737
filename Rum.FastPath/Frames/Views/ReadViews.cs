using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>Requests consecutive pages of one extent.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ReadRequest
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

    /// <summary>Silos ignore it.</summary>
    [FieldOffset(HeaderOffsets.Token)]
    public ulong WriteToken;

    /// <summary>In a read of one page: a bit for each fragment wanted, or 0 for all.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong FragmentMask;

    /// <summary>Silos ignore it.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong ConfirmedSequence;
}

/// <summary>One page or fragment that was read.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ReadReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Page)]
    public ulong Page;

    /// <summary>1, or with flag Copy the length of a run of unwritten pages.</summary>
    [FieldOffset(HeaderOffsets.Count)]
    public ushort PageCount;

    /// <summary>(0, 0) if the page was never written.</summary>
    [FieldOffset(HeaderOffsets.Token)]
    public PageVersion Version;
}
