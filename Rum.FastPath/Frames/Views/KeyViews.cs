using System.Runtime.InteropServices;

namespace Rum.FastPath.Frames;

/// <summary>What both ends of a handshake may agree on.</summary>
[Flags]
internal enum KeyFeatures : ulong
{
    None = 0,

    /// <summary>AEGIS-256 instead of AES-GCM.</summary>
    Aegis = 1,

    /// <summary>Frames with more than <see cref="FrameCodec.ShortPayload"/> bytes of payload go in pieces.</summary>
    Pieces = 2,

    /// <summary>AEGIS-256X2 instead of either cipher.</summary>
    AegisX2 = 4,

    /// <summary>AEGIS-256X4 instead of any other cipher.</summary>
    AegisX4 = 8,
}

/// <summary>A message of a handshake, a notice or a refusal.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct KeysFrame
{
    [FieldOffset(0)]
    public FrameHeader Header;

    /// <summary>
    /// The initiator's id of the key that a reply is about; 0 in an initiation, or if a key is required.
    /// </summary>
    [FieldOffset(HeaderOffsets.Slot)]
    public uint KeyId;

    /// <summary>In a refusal: the start of the refused Noise message, with the lowest bit set. Otherwise 0.</summary>
    [FieldOffset(HeaderOffsets.Token)]
    public ulong RefusedEcho;

    /// <summary>Those that an initiation offers, or that a response accepts.</summary>
    [FieldOffset(HeaderOffsets.Sequence)]
    public KeyFeatures Features;

    /// <summary>For packet filters.</summary>
    public const int KeyIdOffset = HeaderOffsets.Slot;
}

/// <summary>A frame of any type with flag Encrypted.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct EncryptedFrame
{
    [FieldOffset(0)]
    public FrameHeader Header;

    /// <summary>The receiver's id of the key.</summary>
    [FieldOffset(HeaderOffsets.Crc)]
    public uint KeyId;

    /// <summary>For packet filters.</summary>
    public const int KeyIdOffset = HeaderOffsets.Crc;
}

/// <summary>A frame of any type without flag Encrypted.</summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = FrameHeader.Size)]
internal struct PlainFrame
{
    [FieldOffset(0)]
    public FrameHeader Header;

    /// <summary>See <see cref="FrameCodec.Checksum"/>; 0 on reliable drivers.</summary>
    [FieldOffset(HeaderOffsets.Crc)]
    public uint Checksum;
}
