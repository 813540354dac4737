using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>A step toward a snapshot point.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct CutRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public CutStep Step;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint RequestCounter;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong SnapshotPoint;

    /// <summary>How long a hold may last. Releases before 0.4 send 0 and ignore it.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public long HoldNs;

    /// <summary>The silo's view must be exactly this one.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong RequiredViewIndex;
}

/// <summary>The reply to a Cut.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct CutReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint RequestCounter;

    [FieldOffset(HeaderOffsets.Segment)]
    public ulong SnapshotPoint;

    [FieldOffset(HeaderOffsets.Status)]
    public PageStatus Status;
}
