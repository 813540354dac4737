using Garnet.server;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>
/// SORT and SORT_RO: elements of a list, set or sorted set by their own values or those of other keys.
/// </summary>
internal static class SortCommand
{
    public static IEnumerable<CommandEntry> All =>
        [new("sort", -2, Sort, NeedsRoom: true) { LastKey = 1 }, new("sort_ro", -2, Sort) { LastKey = 1 }];

    private static void Sort(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!SortOptions.TryRead(command, out SortOptions options, out string error))
        {
            reply.Error(error);
            return;
        }
        if (!TryElements(session, options, reply, out List<byte[]> elements))
            return;
        byte[]?[]? weights =
            options.By is null || !options.Sorts
                ? null
                : [.. elements.Select(element => Look(session, options.By, element))];
        if (options.Sorts && !TryOrder(elements, weights, options, out elements))
        {
            reply.Error("ERR One or more scores can't be converted into double");
            return;
        }
        int from = (int)Math.Clamp(options.Offset, 0, elements.Count);
        int count = (int)(options.Count < 0 ? elements.Count - from : Math.Min(options.Count, elements.Count - from));
        byte[]?[] result =
        [
            .. elements
                .Skip(from)
                .Take(count)
                .SelectMany(element =>
                    options.Get.Count == 0
                        ? (IEnumerable<byte[]?>)[element]
                        : options.Get.Select(pattern => Look(session, pattern, element))
                ),
        ];
        if (options.Store is { } store)
            Store(session, store, result, reply);
        else
            Write(result, reply);
    }

    private static bool TryElements(
        ClientSession session,
        SortOptions options,
        ReplyWriter reply,
        out List<byte[]> elements
    )
    {
        elements = [];
        EngineSession engine = session.Engine;
        Reply type = engine.AskType(options.Key);
        if (type.Text.SequenceEqual("none"u8))
            return true;
        bool isSorted = type.Text.SequenceEqual("zset"u8),
            isSet = type.Text.SequenceEqual("set"u8);
        // A set has no order to keep, and what is stored, or given to a script, must not depend on chance.
        if (isSet && !options.Sorts && (options.Store is not null || session.Server.Gate.IsAlone))
            options.SortAsText();
        Reply all =
            type.IsError ? type
            : isSet ? engine.Ask(engine.Question(2).Add("SMEMBERS"u8).Add(options.Key))
            : engine.Ask(engine.Question(4).Add(isSorted ? "ZRANGE"u8 : "LRANGE"u8).Add(options.Key).Add(0).Add(-1));
        if (all.IsError)
        {
            reply.Raw(all.Bytes);
            return false;
        }
        ReadOnlySpan<byte> rest = all.Elements;
        while (elements.Count < all.Count)
            elements.Add(Reply.Take(ref rest).Text.ToArray());
        if (!options.Sorts && options.Descending)
            elements.Reverse();
        return true;
    }

    // A stable order, with the bytes of the elements to decide between equal ones.
    private static bool TryOrder(
        List<byte[]> elements,
        byte[]?[]? weights,
        SortOptions options,
        out List<byte[]> ordered
    )
    {
        ordered = elements;
        var keys = new (double Number, byte[] Text, byte[] Element)[elements.Count];
        for (int i = 0; i < keys.Length; i++)
        {
            byte[]? weight = weights is null ? elements[i] : weights[i];
            double number = 0;
            if (
                !options.Alpha
                && weight is not null
                && !(Floats.TryReadLoosely(weight, out number, out bool isInRange) && isInRange)
            )
                return false;
            // Redis compares texts only up to a zero byte, unless it stores the result.
            int end = options.Store is null ? Array.IndexOf(weight ?? [], (byte)0) : -1;
            keys[i] = (number, end < 0 ? weight ?? [] : weight![..end], elements[i]);
        }
        Comparison<(double Number, byte[] Text, byte[] Element)> compare = options.Alpha
            ? static (a, b) => a.Text.AsSpan().SequenceCompareTo(b.Text)
            : static (a, b) =>
                a.Number.CompareTo(b.Number) is var order and not 0
                    ? order
                    : a.Element.AsSpan().SequenceCompareTo(b.Element);
        int sign = options.Descending ? -1 : 1;
        ordered =
        [
            .. keys.Order(Comparer<(double, byte[], byte[])>.Create((a, b) => sign * compare(a, b)))
                .Select(static key => key.Item3),
        ];
        return true;
    }

    // The element stands for the first '*' of a pattern; "->" leads to a field of a hash, "#" is the element itself.
    private static byte[]? Look(ClientSession session, byte[] pattern, byte[] element)
    {
        if (pattern is [(byte)'#'])
            return element;
        int star = pattern.AsSpan().IndexOf((byte)'*');
        if (star < 0)
            return null;
        int arrow = pattern.AsSpan(star).IndexOf("->"u8);
        bool isField = arrow >= 0 && star + arrow + 2 < pattern.Length;
        byte[] key =
        [
            .. pattern[..star],
            .. element,
            .. pattern[(star + 1)..(isField ? star + arrow : pattern.Length)],
        ];
        EngineSession engine = session.Engine;
        Reply value = isField
            ? engine.Ask(engine.Question(3).Add("HGET"u8).Add(key).Add(pattern.AsSpan(star + arrow + 2)))
            : engine.Ask(engine.Question(2).Add("GET"u8).Add(key));
        return value.IsNull || value.IsError ? null : value.Text.ToArray();
    }

    private static void Write(byte[]?[] result, ReplyWriter reply)
    {
        reply.Array(result.Length);
        foreach (byte[]? one in result)
        {
            if (one is null)
                reply.Null();
            else
                reply.Bulk(one);
        }
    }

    private static void Store(ClientSession session, byte[] key, byte[]?[] result, ReplyWriter reply)
    {
        if (!session.MayRun(RespCommand.DEL, "del", reply) || !session.MayRun(RespCommand.RPUSH, "rpush", reply))
            return;
        // Not in the client's own session, whose watched keys would abort the transaction.
        using Loan loan = session.Borrow();
        var commands = new CommandWriter();
        commands.Begin(1).Add("MULTI"u8).Begin(2).Add("DEL"u8).Add(key);
        if (result.Length > 0)
        {
            commands.Begin(2 + result.Length).Add("RPUSH"u8).Add(key);
            foreach (byte[]? one in result)
                commands.Add(one ?? []);
        }
        commands.Begin(1).Add("EXEC"u8);
        ReadOnlySpan<byte> replies = loan.Engine.AskAll(commands.Written);
        while (!replies.IsEmpty)
        {
            Reply one = Reply.Take(ref replies);
            if (!one.IsError)
                continue;
            reply.Raw(one.Bytes);
            return;
        }
        reply.Integer(result.Length);
    }
}
