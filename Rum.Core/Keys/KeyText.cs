namespace Rum.Core.Keys;

/// <summary>Key files as editors and shells save them.</summary>
internal static class KeyText
{
    /// <summary>
    /// The text without a byte-order mark, a byte a letter where it was UTF-16. It stays in its place: no copy of a key
    /// is to be anywhere else.
    /// </summary>
    public static ReadOnlySpan<byte> Plain(Span<byte> text)
    {
        if (text.StartsWith("\uFEFF"u8))
            return text[3..];
        bool isLittle = text is [0xFF, 0xFE, ..] or [not 0, 0, ..];
        if (!isLittle && text is not ([0xFE, 0xFF, ..] or [0, not 0, ..]))
            return text;
        int length = 0;
        for (int at = text[0] >= 0xFE ? 2 : 0; at + 1 < text.Length; at += 2)
        {
            (byte letter, byte page) = isLittle ? (text[at], text[at + 1]) : (text[at + 1], text[at]);
            text[length++] = page == 0 ? letter : (byte)'?';
        }
        return text[..length];
    }
}
