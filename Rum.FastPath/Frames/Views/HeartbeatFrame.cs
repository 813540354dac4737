using System.Runtime.InteropServices;

namespace Rum.FastPath.Frames;

/// <summary>A Sign. Its reply is a Sign too, in which only the generation and the echo are set.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct HeartbeatFrame
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint Silo;

    /// <summary>A <see cref="Core.SeatRole"/>.</summary>
    [FieldOffset(HeaderOffsets.Counter)]
    public uint Role;

    /// <summary>Rises while the sender receives heartbeats; 0 from release 0.1.</summary>
    [FieldOffset(HeaderOffsets.Page)]
    public ulong HeartbeatsReceived;

    /// <summary>Rises while the sender's control plane runs.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong ControlProgress;

    /// <summary>1 or 0.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong WantsReply;

    /// <summary>The sender's clock. This field and those below are 0 before 0.4.</summary>
    [FieldOffset(HeaderOffsets.Segment)]
    public long SentNs;

    /// <summary>The receiver's last <see cref="SentNs"/> plus the time since it arrived; 0 for none.</summary>
    [FieldOffset(HeaderOffsets.Token)]
    public long EchoNs;

    /// <summary>See <see cref="Core.Sessions.SiloSign.DelayMs"/>.</summary>
    [FieldOffset(HeaderOffsets.Count)]
    public ushort DelayMs;
}
