namespace Rum.KeyValue.Protocol;

/// <summary>What stands at the front of the receive buffer.</summary>
internal enum FrameState : byte
{
    /// <summary>A whole command.</summary>
    Complete,

    /// <summary>The beginning of one.</summary>
    Partial,

    /// <summary>A line of text, as people type it into a terminal.</summary>
    Inline,

    /// <summary>Bytes that are no command; the connection can't go on.</summary>
    Malformed,
}

/// <summary>
/// Finds where a command ends. It remembers how far it came in one that isn't whole yet, so that a command of a million
/// strings that arrives in a thousand pieces is read once.
/// </summary>
internal unsafe struct FrameReader
{
    /// <summary>The most strings of a command.</summary>
    public const int CountMax = 1024 * 1024;

    /// <summary>The longest string, 512 MiB.</summary>
    public const int LengthMax = 512 * 1024 * 1024;

    // In the command at the front of the buffer: bytes that are checked, strings there must be, strings that are
    // checked.
    private int _checked,
        _count,
        _strings;

    /// <summary>Where the name of the last whole command stands in it, and how long it is.</summary>
    public int NameAt { get; private set; }

    /// <inheritdoc cref="NameAt"/>
    public int NameLength { get; private set; }

    /// <summary>The same for the string behind the name; no bytes: there is none.</summary>
    public int KeyAt { get; private set; }

    /// <inheritdoc cref="KeyAt"/>
    public int KeyLength { get; private set; }

    /// <summary>How many strings the last whole command has.</summary>
    public int Count { get; private set; }

    /// <summary>Why the bytes are no command, as Redis says it.</summary>
    public string Fault { get; private set; }

    /// <summary>Reads from the front of the buffer.</summary>
    /// <param name="start">The first byte of a command; the same one as before when that was partial.</param>
    /// <param name="available">Bytes that are there, at least one.</param>
    /// <param name="length">How long the command is, when it is whole.</param>
    public FrameState Read(byte* start, int available, out int length)
    {
        length = 0;
        byte* end = start + available,
            at = start + _checked;
        if (_checked == 0)
        {
            if (*start != '*')
                return FrameState.Inline;
            at++;
            FrameState header = ReadNumber(ref at, end, out long count);
            if (header != FrameState.Complete)
                return header == FrameState.Partial ? header : Wrong("invalid multibulk length");
            if (count > CountMax)
                return Wrong("invalid multibulk length");
            _count = (int)Math.Max(count, 0);
            _strings = 0;
            _checked = (int)(at - start);
        }
        while (_strings < _count)
        {
            if (at == end)
                return FrameState.Partial;
            if (*at != '$')
                return Wrong($"expected '$', got '{(char)*at}'");
            at++;
            FrameState header = ReadNumber(ref at, end, out long bytes);
            if (header == FrameState.Partial)
                return header;
            if (header != FrameState.Complete || bytes is < 0 or > LengthMax)
                return Wrong("invalid bulk length");
            if (end - at < bytes + 2)
                return FrameState.Partial;
            if (at[bytes] != '\r' || at[bytes + 1] != '\n')
                return Wrong("a string is longer than its declared length");
            if (_strings == 0)
                (NameAt, NameLength, KeyLength) = ((int)(at - start), (int)bytes, 0);
            else if (_strings == 1)
                (KeyAt, KeyLength) = ((int)(at - start), (int)bytes);
            _strings++;
            at += bytes + 2;
            _checked = (int)(at - start);
        }
        Count = _count;
        length = _checked;
        _checked = 0;
        return FrameState.Complete;
    }

    private FrameState Wrong(string why)
    {
        Fault = why;
        return FrameState.Malformed;
    }

    private static FrameState ReadNumber(ref byte* at, byte* end, out long number)
    {
        number = 0;
        bool negative = at < end && *at == '-';
        byte* digit = negative ? at + 1 : at;
        byte* first = digit;
        while (digit < end && (uint)(*digit - '0') <= 9 && digit - first < 12)
            number = number * 10 + (*digit++ - '0');
        if (digit == end)
            return FrameState.Partial;
        if (digit == first || *digit != '\r')
            return FrameState.Malformed;
        if (digit + 1 == end)
            return FrameState.Partial;
        if (digit[1] != '\n')
            return FrameState.Malformed;
        if (negative)
            number = -number;
        at = digit + 2;
        return FrameState.Complete;
    }
}
