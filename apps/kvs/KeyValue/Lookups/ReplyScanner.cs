namespace Rum.KeyValue.Lookups;

/// <summary>What one reply holds, at any depth.</summary>
/// <param name="Values">
/// Its non-empty strings and floating-point numbers, plus the sum of its positive integers.
/// </param>
/// <param name="EmptyStrings">Its strings of length 0.</param>
/// <param name="IsError">Whether it is an error.</param>
internal record struct ReplySummary(long Values, int EmptyStrings, bool IsError);

/// <summary>Summarizes replies that arrive in blocks, which may end anywhere.</summary>
internal struct ReplyScanner
{
    private ReplySummary _summary;

    // The elements of this reply whose first line has not ended, and the bytes that are left of a string.
    private long _open,
        _skip;

    // Of the current line; _kind is 0 between lines.
    private long _number;
    private byte _kind;
    private bool _isNegative;

    /// <summary>Consumes a block up to the end of a reply. False: the reply continues in the next block.</summary>
    public bool TryTake(ref ReadOnlySpan<byte> block, out ReplySummary summary)
    {
        for (int at = 0; at < block.Length; )
        {
            if (_skip > 0)
            {
                int step = (int)Math.Min(_skip, block.Length - at);
                (at, _skip) = (at + step, _skip - step);
            }
            else
                Take(block[at++]);
            if (_open == 0 && _skip == 0)
            {
                block = block[at..];
                (summary, _summary) = (_summary, default);
                return true;
            }
        }
        block = default;
        summary = default;
        return false;
    }

    private void Take(byte letter)
    {
        if (_kind == 0)
            (_kind, _number, _isNegative, _open) = (letter, 0, false, Math.Max(_open, 1));
        else if (char.IsAsciiDigit((char)letter))
            _number = Math.Min((_number * 10) + letter - '0', int.MaxValue);
        else if (letter == '-')
            _isNegative = true;
        else if (letter == '\n')
            EndLine();
    }

    private void EndLine()
    {
        _open--;
        switch ((char)_kind)
        {
            case '$' or '=' when !_isNegative:
                _skip = _number + 2;
                if (_number > 0)
                    _summary.Values++;
                else
                    _summary.EmptyStrings++;
                break;
            case '*' or '~' or '%' or '>' when !_isNegative:
                _open += _kind == '%' ? 2 * _number : _number;
                break;
            case ':' when !_isNegative:
                _summary.Values += _number;
                break;
            case ',':
                _summary.Values++;
                break;
            case '-':
                _summary.IsError = true;
                break;
        }
        _kind = 0;
    }
}
