using Rum.FastPath.Frames;

namespace Rum.FastPath.Drivers.Sharing;

/// <summary>
/// The 16 bits by which an agent tells its programs apart, and a <see cref="PortMultiplexer"/> its users. Silos know
/// nothing of them: they are the upper half of a word that every silo repeats in its replies.
/// </summary>
/// <remarks>
/// <code>
///   31  30           16 15             0
///   | 1 |     index    | the program's  |   the key id of an encrypted frame, or the slot of a plain one
///   | 0 |   of the silo that owns the port
/// </code>
/// </remarks>
internal static unsafe class AgentTag
{
    /// <summary>How many there are. All ones is left out: it is the slot of requests that need no reply.</summary>
    public const int Count = 0x7FFF;

    private const uint ProgramBit = 1u << 31,
        OwnBits = 0xFFFF;

    /// <summary>The tag in a word, or -1 if the word is not a program's.</summary>
    public static int In(uint word) => word is >= ProgramBit and < ~OwnBits ? (int)((word & ~ProgramBit) >> 16) : -1;

    public static uint PutInto(uint word, int tag) => ProgramBit | ((uint)tag << 16) | (word & OwnBits);

    /// <summary>A slot as it was before <see cref="PutInto"/>: small, or all ones.</summary>
    public static uint TakeFrom(uint slot) => (uint)(short)slot;

    /// <summary>A word that has no tag.</summary>
    public static uint ForSilo(uint word) => word & ~ProgramBit;

    /// <summary>Puts a tag into a plain request. A key id has it from the start.</summary>
    public static void Label(FrameHeader* header, byte* payload, int tag, bool checksummed)
    {
        if (header->Type == FrameType.Keys || (header->Flags & FrameFlags.Encrypted) != 0)
            return;
        var request = (AnyRequest*)header;
        request->RequestSlot = PutInto(request->RequestSlot, tag);
        FrameCodec.Seal(header, payload, checksummed);
    }

    /// <summary>Whether a frame refuses a key or a handshake. It may have no tag.</summary>
    public static bool IsNotice(in RxFrame frame) =>
        frame.PayloadLength == 0
        && *(FrameHeader*)frame.Header is { Magic: FrameHeader.MagicValue, Type: FrameType.KeysAnswer };

    /// <summary>The tag of any other frame from the port, or -1.</summary>
    public static int OfReply(FrameHeader* header) =>
        header->Magic != FrameHeader.MagicValue ? -1
        : (header->Flags & FrameFlags.Encrypted) != 0 ? In(((EncryptedFrame*)header)->KeyId)
        : header->Type == FrameType.KeysAnswer ? In(((KeysFrame*)header)->KeyId)
        : (header->Type & FrameType.Answer) != 0 ? In(((AnyReply*)header)->RequestSlot)
        : -1;

    /// <summary>Takes the tag out of a plain reply. False: it is damaged.</summary>
    public static bool TryUnlabel(in RxFrame frame, bool checksummed)
    {
        var header = (FrameHeader*)frame.Header;
        // The slot of a handshake's response is the key id that the program chose.
        if (header->Type == FrameType.KeysAnswer || (header->Flags & FrameFlags.Encrypted) != 0)
            return true;
        var plain = (PlainFrame*)header;
        if (checksummed && plain->Checksum != FrameCodec.Checksum(frame.Header, frame.Payload, frame.PayloadLength))
            return false;
        var reply = (AnyReply*)header;
        (reply->RequestSlot, plain->Checksum) = (TakeFrom(reply->RequestSlot), 0);
        return true;
    }
}
