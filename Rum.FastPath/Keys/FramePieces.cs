using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// Splits a sealed frame that is too long for its path. A page then has one header, one tag and one place in a request
/// at any MTU, where fragments have four of each. <see cref="PieceJoiner"/> reverses it.
/// </summary>
internal static unsafe class FramePieces
{
    /// <summary>The pieces of one frame, back to back.</summary>
    public const int Bytes = PieceHeader.Pieces * Stride;

    private const int Stride = PieceHeader.Size + PieceHeader.Bytes;

    /// <summary>Whether the path to a peer carries pieces, but no whole page.</summary>
    public static bool AreNeeded(IDriver driver, PeerAddress peer) =>
        driver.Traits.CarriesPieces
        && driver.MaxPayloadTo(peer) is >= PieceHeader.DriverPayload and < Core.Layout.PageSize;

    /// <summary>Spreads the frame that stands one piece header behind <paramref name="start"/>.</summary>
    public static void Split(byte* start, PeerAddress peer, Span<TxFrame> pieces)
    {
        byte* frame = start + PieceHeader.Size;
        var header = (FrameHeader*)frame;
        new Span<byte>(frame + FrameHeader.Size + header->Length, Core.Layout.PageSize - header->Length).Clear();
        var common = new PieceHeader
        {
            Magic = FrameHeader.MagicValue,
            Version = FrameHeader.CurrentVersion,
            Type = PieceHeader.PieceType,
            Flags = header->Flags & (FrameFlags.Encrypted | FrameFlags.Unsegmented),
            Engine = header->Type < FrameType.Answer ? ((AnyRequest*)header)->Engine : (byte)0,
            PacketNumber = (uint)header->PacketNumber,
            KeyId = ((EncryptedFrame*)header)->KeyId,
        };
        for (int i = PieceHeader.Pieces - 1; i >= 0; i--)
        {
            byte* piece = start + (i * Stride);
            if (i > 0)
                Buffer.MemoryCopy(frame + (i * PieceHeader.Bytes), piece + PieceHeader.Size, Stride, PieceHeader.Bytes);
            *(PieceHeader*)piece = common with { Index = (byte)i };
            pieces[i] = new TxFrame
            {
                Peer = peer,
                Header = piece,
                Payload = piece + FrameHeader.Size,
                PayloadLength = PieceHeader.DriverPayload,
            };
        }
    }
}
