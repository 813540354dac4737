using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Streams;

/// <summary>What an XADD asks for. Errors are thrown as <see cref="CommandException"/>, in Redis's order.</summary>
internal sealed class StreamAppend
{
    private const long LimitByDefault = 10_000;

    private readonly byte[][] _strings;
    private long? _lengthMax,
        _limit;
    private UInt128? _idMin,
        _id;
    private bool _isApproximate,
        _choosesSequence;

    /// <summary>Reads the arguments after the key.</summary>
    public StreamAppend(ReadOnlySpan<byte[]> words)
    {
        while (!words.IsEmpty && TakeOption(ref words)) { }
        if (words is [not [(byte)'*'] and var id, ..])
        {
            _choosesSequence = id is [.., (byte)'-', (byte)'*'];
            _id = StreamId.Read(_choosesSequence ? [.. id[..^1], (byte)'0'] : id);
        }
        if (_limit > 0 && _lengthMax is null && _idMin is null)
            throw new CommandException("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
        if (_limit is not null && !_isApproximate)
            throw new CommandException("ERR syntax error, LIMIT cannot be used without the special ~ option");
        if (words.Length < 3 || words.Length % 2 == 0)
            throw new CommandException(ErrorTexts.WrongCount("xadd"));
        if (_id == 0 && !_choosesSequence)
            throw new CommandException("ERR The ID specified in XADD must be greater than 0-0");
        _strings = [.. words[1..]];
    }

    /// <summary>Whether a missing key becomes a stream.</summary>
    public bool Creates { get; private set; } = true;

    /// <summary>The stream with the new entry, trimmed. The result depends on nothing but the arguments.</summary>
    public StreamValue ApplyTo(StreamValue stream, ulong nowMs)
    {
        stream = stream.Append(new StreamEntry(NextId(stream.Last, nowMs), _strings));
        long excess = _idMin is { } id
            ? stream.CountBelow(id)
            : stream.Entries.Count - (_lengthMax ?? stream.Entries.Count);
        return excess <= 0 ? stream : stream.WithoutFirst(_isApproximate ? WholeBlocks(stream, excess) : (int)excess);
    }

    private static long Count(byte[] word, string option) =>
        !Numbers.TryRead(word, out long count) ? throw new CommandException(ErrorTexts.NoInteger)
        : count < 0 ? throw new CommandException($"ERR The {option} argument must be >= 0.")
        : count;

    private bool TakeOption(ref ReadOnlySpan<byte[]> words)
    {
        int taken = 2;
        if (words[0].Is("NOMKSTREAM"))
            (Creates, taken) = (false, 1);
        else if (words.Length > 1 && words[0].Is("LIMIT"))
            _limit = Count(words[1], "LIMIT");
        else if (words.Length > 1 && (words[0].Is("MAXLEN") || words[0].Is("MINID")))
            taken = ReadThreshold(words);
        else
            return false;
        words = words[taken..];
        return true;
    }

    private int ReadThreshold(ReadOnlySpan<byte[]> words)
    {
        if (_lengthMax is not null || _idMin is not null)
            throw new CommandException(
                "ERR syntax error, MAXLEN and MINID options at the same time are not compatible"
            );
        int at = words is [_, [(byte)'~' or (byte)'='], _, ..] ? 2 : 1;
        _isApproximate = at == 2 && words[1] is [(byte)'~'];
        if (words[0].Is("MAXLEN"))
            _lengthMax = Count(words[at], "MAXLEN");
        else
            _idMin = StreamId.Read(words[at]);
        return at + 1;
    }

    private UInt128 NextId(UInt128 last, ulong nowMs)
    {
        if (last == UInt128.MaxValue)
            throw new CommandException("ERR The stream has exhausted the last possible ID, unable to add more items");
        if (_id is not { } id)
            return UInt128.Max(StreamId.Of(nowMs, 0), last + 1);
        if (_choosesSequence && StreamId.MsOf(id) == StreamId.MsOf(last + 1))
            id = last + 1;
        return id > last
            ? id
            : throw new CommandException(
                "ERR The ID specified in XADD is equal or smaller than the target stream top item"
            );
    }

    private int WholeBlocks(StreamValue stream, long excess)
    {
        long most = _limit is 0 ? excess : Math.Min(excess, _limit ?? LimitByDefault);
        int count = 0;
        while (count < most && stream.EndOfBlock(count) is var end && end <= most)
            count = end;
        return count;
    }
}
