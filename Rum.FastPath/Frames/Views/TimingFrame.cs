using System.Runtime.InteropServices;

namespace Rum.FastPath.Frames;

/// <summary>A frame without a type, which benchmarks of drivers send back and forth.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct TimingFrame
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Sequence)]
    public long SentNs;
}
