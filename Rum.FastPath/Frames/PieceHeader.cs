using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Frames;

/// <summary>
/// Begins a datagram that carries a quarter of a sealed frame. Magic, version, type, flags and key id have the offsets
/// that they have in a <see cref="FrameHeader"/>, so drivers and packet filters treat it as a frame.
/// </summary>
[StructLayout(LayoutKind.Explicit, Pack = 1, Size = Size)]
internal struct PieceHeader
{
    public const FrameType PieceType = (FrameType)14;

    public const int Size = 16,
        EngineOffset = 7;

    /// <summary>A frame has so many pieces, each with so many of its bytes. A shorter frame is padded.</summary>
    public const int Pieces = 4,
        Bytes = (FrameHeader.Size + Layout.PageSize) / Pieces;

    /// <summary>The payload of a piece, to a driver that takes its first bytes for a frame's header.</summary>
    public const int DriverPayload = Size + Bytes - FrameHeader.Size;

    [FieldOffset(0)]
    public ushort Magic;

    [FieldOffset(2)]
    public byte Version;

    [FieldOffset(3)]
    public FrameType Type;

    [FieldOffset(4)]
    public FrameFlags Flags;

    [FieldOffset(6)]
    public byte Index;

    /// <summary>The silo's engine that has the key.</summary>
    [FieldOffset(EngineOffset)]
    public byte Engine;

    /// <summary>The frame's packet number, which no key lets grow beyond 32 bits.</summary>
    [FieldOffset(8)]
    public uint PacketNumber;

    [FieldOffset(EncryptedFrame.KeyIdOffset)]
    public uint KeyId;

    public readonly bool IsPiece =>
        Type == PieceType && Magic == FrameHeader.MagicValue && Version == FrameHeader.CurrentVersion;
}
