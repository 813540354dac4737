using Rum.KeyValue.Dumps;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Blocking;

/// <summary>What a blocking command takes, from the first of its keys that has elements.</summary>
/// <param name="Kind">Lists or sorted sets.</param>
/// <param name="Keys">Where it looks.</param>
/// <param name="End">LEFT, RIGHT, MIN or MAX.</param>
internal sealed record Pop(ValueKind Kind, byte[][] Keys, string End)
{
    // The engine's counts have 32 bits.
    private const long CountMax = 1 << 30;

    /// <summary>How many elements the reply has at most, as an array; null: one, by itself.</summary>
    public long? Count { get; init; }

    /// <summary>The list that the element moves to, and the end of it.</summary>
    public (byte[] Key, string End)? Destination { get; init; }

    /// <summary>
    /// Takes from one key and replies; false: it has nothing. To a client that already waits, a key of another type
    /// has nothing either.
    /// </summary>
    public bool TryTake(EngineSession engine, byte[] key, ReplyWriter reply, bool hasWaited)
    {
        Reply taken = engine.Ask(Question(engine, key));
        if (taken.IsError)
        {
            byte[] error = taken.Bytes.ToArray();
            if (hasWaited && taken.Text.StartsWith("WRONGTYPE"u8) && (Destination is null || !IsList(engine, key)))
                return false;
            reply.Raw(error);
        }
        else if (taken.IsNull || (taken.Kind == '*' && taken.Count == 0))
            return false;
        else if (Destination is not null)
            reply.Raw(taken.Bytes);
        else
            Write(key, taken, reply);
        return true;
    }

    private static bool IsList(EngineSession engine, byte[] key) => engine.AskType(key).Text.SequenceEqual("list"u8);

    private CommandWriter Question(EngineSession engine, byte[] key)
    {
        if (Destination is { } to)
            return engine
                .Question(5)
                .Add("LMOVE"u8)
                .Add(key)
                .Add(to.Key)
                .Add(End == "LEFT" ? "LEFT"u8 : "RIGHT"u8)
                .Add(to.End == "LEFT" ? "LEFT"u8 : "RIGHT"u8);
        ReadOnlySpan<byte> name = End switch
        {
            "LEFT" => "LPOP"u8,
            "RIGHT" => "RPOP"u8,
            "MIN" => "ZPOPMIN"u8,
            _ => "ZPOPMAX"u8,
        };
        CommandWriter question = engine.Question(Count > 1 ? 3 : 2).Add(name).Add(key);
        return Count > 1 ? question.Add(Math.Min(Count.Value, CountMax)) : question;
    }

    private void Write(byte[] key, Reply taken, ReplyWriter reply)
    {
        int width = StoredValue.WidthOf(Kind);
        reply.Array(Count is null ? 1 + width : 2);
        reply.Bulk(key);
        if (Count is not null)
            reply.Array(taken.Kind == '*' ? taken.Count / width : 1);
        for (ReadOnlySpan<byte> rest = taken.Kind == '*' ? taken.Elements : taken.Bytes; !rest.IsEmpty; )
        {
            if (width == 2 && Count is not null)
                reply.Array(2);
            reply.Bulk(Reply.Take(ref rest).Text);
            if (width == 2)
                reply.Score(Reply.Take(ref rest).Text);
        }
    }
}
