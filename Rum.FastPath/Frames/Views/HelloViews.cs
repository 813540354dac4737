using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>Asks a silo for its identity and state.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct HelloRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;
}

/// <summary>A silo's identity and state.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct HelloReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;

    /// <summary>The most pages per Write; older silos send 1.</summary>
    [FieldOffset(HeaderOffsets.Count)]
    public ushort WritePagesMax;

    /// <summary>Older silos send 0.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong UsedBytes;

    /// <summary>1 no keys, 2 keys optional, 3 keys required; older silos send 0.</summary>
    [FieldOffset(HeaderOffsets.Confirmed)]
    public ulong SecurityMode;
}

/// <summary>The Hello reply to a request of another protocol version.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct VersionRefusal
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Status)]
    public RumError Error;
}

/// <summary>A Hello with flag Probe, which tests a path.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ProbeRequest
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint ProgramId;

    /// <summary><see cref="ProbeFrames.FallbackNotice"/> or 0.</summary>
    [FieldOffset(HeaderOffsets.Status)]
    public ushort Notice;
}

/// <summary>The reply to a path probe.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ProbeReply
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint ProgramId;
}
