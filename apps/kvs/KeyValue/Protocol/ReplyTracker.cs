namespace Rum.KeyValue.Protocol;

/// <summary>
/// Follows replies as they go out in blocks, which end anywhere, and finds the errors among them. Elements of arrays
/// are replies like others, so nothing needs to be counted; a string that looks like an error is stepped over by its
/// length.
/// </summary>
internal struct ReplyTracker
{
    private long _skip;
    private long _number;
    private byte _kind;
    private bool _negative;

    /// <summary>Where the next error begins from a place on, or -1 when the block has none.</summary>
    public int FindError(ReadOnlySpan<byte> block, int from)
    {
        int at = from;
        while (true)
        {
            if (_skip > 0)
            {
                int step = (int)Math.Min(_skip, block.Length - at);
                at += step;
                _skip -= step;
            }
            if (at >= block.Length)
                return -1;
            if (_kind == 0)
            {
                if (block[at] == '-')
                    return at;
                _kind = block[at++];
                _number = 0;
                _negative = false;
            }
            if (_kind is (byte)'$' or (byte)'=')
                ReadLength(block, ref at);
            else
                SkipLine(block, ref at);
        }
    }

    /// <summary>
    /// Goes on behind an error that <see cref="FindError"/> has found: where its line ends, or -1 when it ends in
    /// another block.
    /// </summary>
    public int EndOfError(ReadOnlySpan<byte> block, int at)
    {
        int end = block[at..].IndexOf((byte)'\n');
        if (end >= 0)
            return at + end + 1;
        _kind = (byte)'-';
        return -1;
    }

    private void ReadLength(ReadOnlySpan<byte> block, ref int at)
    {
        while (at < block.Length)
        {
            byte letter = block[at++];
            if (letter == '\n')
            {
                _skip = _negative ? 0 : _number + 2;
                _kind = 0;
                return;
            }
            if (letter == '-')
                _negative = true;
            else if (letter != '\r')
                _number = _number * 10 + letter - '0';
        }
    }

    private void SkipLine(ReadOnlySpan<byte> block, ref int at)
    {
        int end = block[at..].IndexOf((byte)'\n');
        if (end >= 0)
            _kind = 0;
        at = end < 0 ? block.Length : at + end + 1;
    }
}
