using Rum.KeyValue.Dumps;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>SRANDMEMBER, HRANDFIELD and ZRANDMEMBER. Garnet 2.2.13 draws the same members every time.</summary>
internal static class RandomMembers
{
    private const int RepeatsMax = 10_000_000,
        ReplyBytesMax = 512 << 20;

    public static IEnumerable<CommandEntry> All =>
        [
            Of("srandmember", ValueKind.Set, null),
            Of("hrandfield", ValueKind.Hash, "WITHVALUES"),
            Of("zrandmember", ValueKind.SortedSet, "WITHSCORES"),
        ];

    /// <summary>
    /// Draws different elements, or with a negative count any. Returns the engine's error, or null. Each element has
    /// one or two strings.
    /// </summary>
    public static string? Draw(
        EngineSession engine,
        ValueKind kind,
        ReadOnlySpan<byte> key,
        long count,
        out byte[][][] drawn
    )
    {
        drawn = [];
        if (count is 1 or -1 && TryDrawOne(engine, kind, key) is { } one)
        {
            drawn = [one];
            return null;
        }
        Reply all = KeyValues.AskAll(engine, kind, key);
        if (all.IsError)
            return all.ToString();
        byte[][][] elements = [.. KeyValues.StringsOf(all).Chunk(StoredValue.WidthOf(kind))];
        if (count >= 0 || elements.Length == 0)
        {
            Random.Shared.Shuffle(elements);
            drawn = elements[..(int)Math.Clamp(count, 0, elements.Length)];
            return null;
        }
        if (count >= -RepeatsMax)
            drawn = Random.Shared.GetItems(elements, (int)-count);
        return count < -RepeatsMax || drawn.Sum(static it => it.Sum(static text => (long)text.Length)) > ReplyBytesMax
            ? "ERR value is out of range"
            : null;
    }

    // The engine's cursor is a position, which it reaches without copying the collection.
    private static byte[][]? TryDrawOne(EngineSession engine, ValueKind kind, ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> size = kind == ValueKind.Set ? "SCARD"u8
            : kind == ValueKind.Hash ? "HLEN"u8
            : "ZCARD"u8,
            scan = kind == ValueKind.Set ? "SSCAN"u8
            : kind == ValueKind.Hash ? "HSCAN"u8
            : "ZSCAN"u8;
        long at = Random.Shared.NextInt64(engine.Ask(engine.Question(2).Add(size).Add(key)).Integer);
        Reply step = engine.Ask(engine.Question(5).Add(scan).Add(key).Add(at).Add("COUNT"u8).Add(1));
        if (step.IsError)
            return null;
        ReadOnlySpan<byte> parts = step.Elements;
        Reply.Take(ref parts);
        return KeyValues.StringsOf(Reply.Take(ref parts)).Chunk(StoredValue.WidthOf(kind)).FirstOrDefault();
    }

    private static CommandEntry Of(string name, ValueKind kind, string? pairsOption) =>
        new(name, -2, (session, command, reply) => Run(session, kind, pairsOption, command, reply)) { LastKey = 1 };

    private static string? ErrorOf(CommandFrame command, bool takesPairs, bool hasPairs, out long count)
    {
        count = 1;
        return command.Count > 3 && !takesPairs ? ErrorTexts.Syntax
            : command.Count > 2 && !Numbers.TryRead(command[2], out count) ? ErrorTexts.NoInteger
            : count == long.MinValue
                ? $"ERR value is out of range, value must between {-long.MaxValue} and {long.MaxValue}"
            : command.Count > 3 && !hasPairs ? ErrorTexts.Syntax
            : hasPairs && Math.Abs(count) > long.MaxValue / 2 ? "ERR value is out of range"
            : null;
    }

    private static void Run(
        ClientSession session,
        ValueKind kind,
        string? pairsOption,
        CommandFrame command,
        ReplyWriter reply
    )
    {
        if (!session.MayRun(command[0], reply))
            return;
        bool hasPairs = command.Count == 4 && pairsOption is not null && command[3].Is(pairsOption);
        if (ErrorOf(command, pairsOption is not null, hasPairs, out long count) is { } wrong)
        {
            reply.Error(wrong);
            return;
        }
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        string? error = Draw(engine, kind, command[1], count, out byte[][][] drawn);
        session.Server.Engine.Return(engine, session.Database);
        if (error is not null)
        {
            reply.Error(error);
            return;
        }
        if (command.Count > 2)
            reply.Array(hasPairs && !reply.IsResp3 ? 2 * drawn.Length : drawn.Length);
        else if (drawn.Length == 0)
            reply.Null();
        foreach (byte[][] element in drawn)
        {
            if (hasPairs && reply.IsResp3)
                reply.Array(2);
            reply.Bulk(element[0]);
            if (hasPairs && kind == ValueKind.SortedSet)
                reply.Score(element[1]);
            else if (hasPairs)
                reply.Bulk(element[1]);
        }
    }
}
