using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>Records a segment's write token, so that lower ones are refused.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct FenceRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong Segment;

    [FieldOffset(HeaderOffsets.Token)]
    public ulong WriteToken;

    /// <summary>
    /// If not 0, the request addresses the whole segment, and the silo's view must be at least this new.
    /// </summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong RequiredViewIndex;

    /// <summary>All replicas have acknowledged the token's writes up to this number; 0 for unknown.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong ConfirmedSequence;
}

/// <summary>The reply to a Fence.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct FenceReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Status)]
    public PageStatus Status;

    /// <summary>The token that the silo has recorded: a later one if the status is Fenced.</summary>
    [FieldOffset(HeaderOffsets.Token)]
    public ulong WriteToken;

    /// <summary>The log index of the silo's view.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong ViewIndex;
}
