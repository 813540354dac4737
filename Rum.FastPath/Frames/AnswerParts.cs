using Rum.Core.Council.Codec;

namespace Rum.FastPath.Frames;

/// <summary>
/// Joins the parts of an answer that exceeds one control message. Each part is a control message of its own, which
/// names the answer (<see cref="NameOf"/>, in the header's
/// token) and says where in it the part begins (in the header's page); who asks gets the first part and then asks for
/// what follows the bytes that it has. Nothing is believed: memory is taken for what has come, and the whole has to
/// have the sum that its name says.
/// </summary>
internal sealed unsafe class AnswerParts
{
    private readonly List<byte[]> _parts = [];

    /// <summary>What names the answer begun, 0 for none.</summary>
    public ulong Name { get; private set; }

    /// <summary>Bytes of it that are here.</summary>
    public int Have { get; private set; }

    /// <summary>An answer's name: its length above its CRC32C. Never 0, for what goes in parts is not empty.</summary>
    public static ulong NameOf(byte* answer, int length) => ((ulong)length << 32) | Crc32C.Compute(answer, length);

    /// <summary>
    /// Whether a frame belongs to a message that can be used now: one that is no part, the part that is due, or the
    /// first part of another answer, where who answers has forgotten the one begun.
    /// </summary>
    public bool Wants(FrameHeader* header)
    {
        var control = (ControlFrame*)header;
        return control->LongReplyId == 0 || control->PartOffset == (control->LongReplyId == Name ? (ulong)Have : 0);
    }

    /// <summary>
    /// Takes in a whole part that <see cref="Wants"/> passed. Returns the answer when it is whole and its sum right,
    /// else null; a wrong one is forgotten.
    /// </summary>
    public byte[]? Add(ulong name, byte[] part)
    {
        if (name != Name)
            Reset();
        long length = (long)(name >> 32);
        if (length > AnswerCodec.BytesMax || part.Length == 0 || Have + part.Length > length)
        {
            Reset();
            return null;
        }
        Name = name;
        _parts.Add(part);
        Have += part.Length;
        if (Have < length)
            return null;
        byte[] answer = new byte[length];
        int at = 0;
        foreach (byte[] one in _parts)
        {
            one.CopyTo(answer, at);
            at += one.Length;
        }
        Reset();
        fixed (byte* start = answer)
            return NameOf(start, answer.Length) == name ? answer : null;
    }

    /// <summary>Forgets what has come.</summary>
    public void Reset()
    {
        (Name, Have) = (0, 0);
        _parts.Clear();
    }
}
