using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>
/// A fragment of a request to the council, or of its reply. A client of the council also sends Hello this way.
/// </summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct ControlFrame
{
    [FieldOffset(0)]
    public FrameHeader Header;

    [FieldOffset(HeaderOffsets.Slot)]
    public uint RequestSlot;

    [FieldOffset(HeaderOffsets.Counter)]
    public uint RequestCounter;

    /// <summary>The offset in a long reply of the part that is requested or sent, in bytes.</summary>
    [FieldOffset(HeaderOffsets.Page)]
    public ulong PartOffset;

    /// <summary>See <see cref="AnswerParts.NameOf"/>; 0 for none.</summary>
    [FieldOffset(HeaderOffsets.Token)]
    public ulong LongReplyId;

    /// <summary>The CRC32C of the whole message.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public ulong MessageCrc;

    /// <summary>In a reply.</summary>
    [FieldOffset(HeaderOffsets.Status)]
    public RumError Error;
}
