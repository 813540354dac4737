namespace Rum.KeyValue.Protocol;

/// <summary>
/// Splits a typed line into words: blanks part them, 'single' quotes take all as it is, "double" ones know \n, \r, \t,
/// \b, \a and \xHH.
/// </summary>
internal static class InlineText
{
    /// <summary>The words; false: a quote isn't closed, or a word begins right behind one.</summary>
    public static bool TrySplit(ReadOnlySpan<byte> line, out List<byte[]> words)
    {
        words = [];
        var word = new List<byte>();
        int at = 0;
        while (true)
        {
            while (at < line.Length && IsBlank(line[at]))
                at++;
            if (at == line.Length)
                return true;
            word.Clear();
            while (at < line.Length && !IsBlank(line[at]))
            {
                byte letter = line[at++];
                if (letter is (byte)'"' or (byte)'\'')
                {
                    if (!TryQuoted(line, letter, word, ref at))
                        return false;
                    break;
                }
                word.Add(letter);
            }
            words.Add([.. word]);
        }
    }

    private static bool TryQuoted(ReadOnlySpan<byte> line, byte quote, List<byte> word, ref int at)
    {
        while (at < line.Length)
        {
            byte letter = line[at++];
            if (letter == quote)
                return at == line.Length || IsBlank(line[at]);
            if (letter == '\\' && at < line.Length && (quote == '"' || line[at] == '\''))
                word.Add(quote == '"' ? Escaped(line, ref at) : line[at++]);
            else
                word.Add(letter);
        }
        return false;
    }

    private static byte Escaped(ReadOnlySpan<byte> line, ref int at)
    {
        byte letter = line[at++];
        if (
            letter == 'x'
            && at + 1 < line.Length
            && char.IsAsciiHexDigit((char)line[at])
            && char.IsAsciiHexDigit((char)line[at + 1])
        )
        {
            at += 2;
            return (byte)((Digit(line[at - 2]) << 4) | Digit(line[at - 1]));
        }
        return letter switch
        {
            (byte)'n' => (byte)'\n',
            (byte)'r' => (byte)'\r',
            (byte)'t' => (byte)'\t',
            (byte)'b' => (byte)'\b',
            (byte)'a' => (byte)'\a',
            _ => letter,
        };
    }

    private static int Digit(byte hex) => hex <= '9' ? hex - '0' : (hex | 0x20) - 'a' + 10;

    private static bool IsBlank(byte letter) => letter is (byte)' ' or (>= 9 and <= 13) or 0;
}
