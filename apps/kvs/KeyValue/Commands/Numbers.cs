using System.Buffers.Text;
using System.Globalization;

namespace Rum.KeyValue.Commands;

/// <summary>Numbers as Redis takes them: no sign in front of zero, no blanks, nothing behind.</summary>
internal static class Numbers
{
    public static bool TryRead(ReadOnlySpan<byte> text, out long number)
    {
        number = 0;
        if (text.IsEmpty || text[0] == '+' || (text[0] == '0' && text.Length > 1) || text.StartsWith("-0"u8))
            return false;
        return Utf8Parser.TryParse(text, out number, out int read) && read == text.Length;
    }

    /// <summary>Reads a scan's cursor as C's strtoul does: it may be empty, or have a sign or leading zeros.</summary>
    public static bool TryReadCursor(ReadOnlySpan<byte> text, out ulong cursor)
    {
        cursor = 0;
        if (text is [] or [0, ..])
            return true;
        ReadOnlySpan<byte> digits = text is [(byte)'+' or (byte)'-', .. var rest] ? rest : text;
        bool isNumber = ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out cursor);
        cursor = text[0] == '-' ? 0 - cursor : cursor;
        return isNumber;
    }
}
