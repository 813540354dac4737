using System.Buffers;
using System.Buffers.Binary;

namespace Rum.Core.Keys;

/// <summary>
/// Parses a key file, whose lines are <c>root SECRET</c>, <c>operator ID SECRET</c>, <c>tenant NAME ID SECRET</c> or
/// comments. It copies a secret only to where its caller says.
/// </summary>
internal ref struct KeyFileReader(Span<byte> text)
{
    public const int SecretBytes = 32,
        FileBytesMax = 64 << 10,
        RootsMax = 31;

    private ReadOnlySpan<byte> _rest = KeyText.Plain(text);
    private int _line;

    /// <summary>How many root keys have been read. Only root keys may follow one.</summary>
    public int Roots { get; private set; }

    /// <summary>Reads the next key; false at the end. A root key leaves the card as it is.</summary>
    /// <exception cref="FormatException">A line is not a key.</exception>
    public bool Read(scoped Span<byte> card, scoped Span<byte> secret)
    {
        while (!_rest.IsEmpty)
        {
            _line++;
            ReadOnlySpan<byte> line = Take(ref _rest, '\n').Trim(" \t\r"u8);
            if (line is [] or [(byte)'#', ..])
                continue;
            if (!TryParse(line, card, secret))
                throw new FormatException($"line {_line} is not a key");
            return true;
        }
        return false;
    }

    private bool TryParse(scoped ReadOnlySpan<byte> line, scoped Span<byte> card, scoped Span<byte> secret)
    {
        ReadOnlySpan<byte> kind = Take(ref line, ' ');
        if (kind.SequenceEqual("root"u8))
            return ++Roots <= RootsMax && TryReadHex(line, secret);
        bool isTenant = kind.SequenceEqual("tenant"u8);
        ReadOnlySpan<byte> name = isTenant ? Take(ref line, ' ') : default;
        bool isKnown = isTenant ? KeyCard.IsName(name) : kind.SequenceEqual("operator"u8);
        Span<byte> id = stackalloc byte[sizeof(ulong)];
        if (Roots > 0 || !isKnown || !TryReadHex(Take(ref line, ' '), id))
            return false;
        byte owner = isTenant ? KeyCard.OfTenant : KeyCard.OfOperators;
        KeyCard.Write(card, BinaryPrimitives.ReadUInt64BigEndian(id), owner, name);
        return TryReadHex(line, secret);
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> text, char separator)
    {
        int end = text.IndexOf((byte)separator);
        ReadOnlySpan<byte> taken = end < 0 ? text : text[..end];
        text = end < 0 ? default : text[(end + 1)..];
        return taken;
    }

    private static bool TryReadHex(ReadOnlySpan<byte> text, Span<byte> to) =>
        text.Length == 2 * to.Length && Convert.FromHexString(text, to, out _, out _) == OperationStatus.Done;
}
