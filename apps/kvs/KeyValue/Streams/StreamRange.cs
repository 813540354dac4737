using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Streams;

/// <summary>What an XRANGE or XREVRANGE asks for. Errors are thrown as <see cref="CommandException"/>.</summary>
internal sealed class StreamRange
{
    private readonly UInt128 _first,
        _last;
    private readonly long _count = long.MaxValue;
    private readonly bool _isReversed;

    /// <summary>Reads the arguments after the key, of which there are two or more.</summary>
    public StreamRange(ReadOnlySpan<byte[]> words, bool isReversed)
    {
        _isReversed = isReversed;
        _first = Bound(words[isReversed ? 1 : 0], isEnd: false);
        _last = Bound(words[isReversed ? 0 : 1], isEnd: true);
        for (words = words[2..]; !words.IsEmpty; words = words[2..])
        {
            if (words.Length < 2 || !words[0].Is("COUNT"))
                throw new CommandException(ErrorTexts.Syntax);
            if (!Numbers.TryRead(words[1], out _count))
                throw new CommandException(ErrorTexts.NoInteger);
        }
    }

    public void Write(StreamValue stream, ReplyWriter reply)
    {
        if (_count <= 0)
        {
            reply.NullArray();
            return;
        }
        int from = stream.CountBelow(_first),
            until = stream.CountBelow(_last, orEqual: true),
            count = (int)Math.Clamp(until - from, 0, _count);
        reply.Array(count);
        for (int i = 0; i < count; i++)
        {
            StreamEntry entry = stream.Entries[_isReversed ? until - 1 - i : from + i];
            reply.Array(2);
            reply.Bulk(StreamId.Text(entry.Id));
            reply.Array(entry.Strings.Length);
            foreach (byte[] text in entry.Strings)
                reply.Bulk(text);
        }
    }

    private static UInt128 Bound(byte[] word, bool isEnd)
    {
        if (word is [(byte)'-' or (byte)'+'])
            return word[0] == '-' ? 0 : UInt128.MaxValue;
        bool isExclusive = word is [(byte)'(', _, ..];
        UInt128 id = StreamId.Read(word.AsSpan(isExclusive ? 1 : 0), isEnd ? ulong.MaxValue : 0);
        if (!isExclusive)
            return id;
        if (id == (isEnd ? 0 : UInt128.MaxValue))
            throw new CommandException($"ERR invalid {(isEnd ? "end" : "start")} ID for the interval");
        return isEnd ? id - 1 : id + 1;
    }
}
