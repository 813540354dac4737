using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>
/// A Hello with <see cref="FrameFlags.Probe"/>, and its answer. docs/internals/protocol.md, section 5.
/// </summary>
internal static unsafe class ProbeFrames
{
    /// <summary>As the status of a probe: its sender cannot reach this silo over DPDK.</summary>
    public const ushort FallbackNotice = 1;

    /// <summary>How often a program repeats that notice.</summary>
    public const long NoticeEveryNs = 2_000_000_000;

    /// <summary>A page of zeros, the payload of every probe.</summary>
    public static byte* Padding { get; } = (byte*)NativeMemory.AllocZeroed(Layout.PageSize);

    public static bool IsReply(FrameHeader* header) =>
        header->Type == FrameType.HelloAnswer && (header->Flags & FrameFlags.Probe) != 0;

    /// <summary>Makes a started header that of a probe with so many bytes of padding.</summary>
    public static byte* Pad(FrameHeader* header, int bytes)
    {
        header->Flags |= FrameFlags.Probe;
        FrameCodec.SetFragment(header, bytes, Layout.PageSize, 0);
        return bytes == 0 ? null : Padding;
    }
}
