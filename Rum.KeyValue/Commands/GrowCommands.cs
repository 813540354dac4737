using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Commands that make a string longer. Garnet 2.2.13 keeps the length of a large one when it copies it to the log's
/// tail, and then writes beyond its end; so a large one is written anew. Where it lengthens one in place, SETRANGE
/// leaves old bytes in the gap, and SETBIT and BITFIELD take the expiry away; so the zeros are appended first.
/// </summary>
internal static class GrowCommands
{
    private const long LengthMax = 512L << 20;

    // Shorter strings lie within the log's pages, however small those are.
    private const int Large = 500_000;

    public static IEnumerable<CommandEntry> All =>
        [
            new("append", 3, Grow, NeedsRoom: true) { OnlyCold = true, LastKey = 1 },
            new("setrange", 4, SetRange, NeedsRoom: true) { LastKey = 1 },
            new("setbit", 4, Grow, NeedsRoom: true) { OnlyIf = Writes, LastKey = 1 },
            new("bitfield", -2, Grow, NeedsRoom: true) { OnlyIf = Writes, LastKey = 1 },
        ];

    private static bool Writes(CommandFrame command) => LengthFor(command) > 0;

    // Nothing, put into a key that isn't there, creates none.
    private static void SetRange(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (command[3].IsEmpty)
            reply.Raw(session.Engine.Ask(session.Engine.Question(2).Add("STRLEN"u8).Add(command[1])).Bytes);
        else
            Grow(session, command, reply);
    }

    private static void Grow(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;

        // Not in the client's own session, whose watched keys a transaction would forget.
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        ReadOnlySpan<byte> key = command[1];
        long? appended = null;
        if (command[0].Is("append"))
            appended = AppendToLarge(session, engine, key, command[2]);
        else if (LengthFor(command) is > 0 and long length)
            Lengthen(session, engine, key, length);
        session.Server.Engine.Return(engine, session.Database);
        if (appended is long bytes)
            reply.Integer(bytes);
        else
            reply.Raw(session.Engine.Ask(command).Bytes);
    }

    // The new length; null: the engine does it rightly, or refuses it.
    private static long? AppendToLarge(
        ClientSession session,
        EngineSession engine,
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> end
    )
    {
        while (LengthOf(engine, key) is >= Large and long has && has + end.Length <= LengthMax)
            if (TryAppend(session, engine, key, has, end))
                return has + end.Length;
        return null;
    }

    private static void Lengthen(ClientSession session, EngineSession engine, ReadOnlySpan<byte> key, long length)
    {
        while (LengthOf(engine, key) is long has && has < length)
            if (TryAppend(session, engine, key, has, new byte[length - has]))
                return;
    }

    // False: the string hasn't that length any more, or changed meanwhile.
    private static bool TryAppend(
        ClientSession session,
        EngineSession engine,
        ReadOnlySpan<byte> key,
        long has,
        ReadOnlySpan<byte> end
    )
    {
        session.Server.Engine.Watch(engine, session.Database, key);
        var all = new CommandWriter();
        all.Begin(1).Add("MULTI"u8);
        bool isSame = has < Large ? LengthOf(engine, key) == has : TryAddAnew(engine, all, key, has, end);
        if (isSame && has < Large)
            all.Begin(3).Add("APPEND"u8).Add(key).Add(end);
        // Also with nothing in it: it ends the watch.
        return engine.TryExecute(all.Begin(1).Add("EXEC"u8)) && isSame;
    }

    private static bool TryAddAnew(
        EngineSession engine,
        CommandWriter to,
        ReadOnlySpan<byte> key,
        long has,
        ReadOnlySpan<byte> end
    )
    {
        long expires = engine.Ask(engine.Question(2).Add("PEXPIRETIME"u8).Add(key)).Integer;
        Reply value = engine.Ask(engine.Question(2).Add("GET"u8).Add(key));
        if (value.Text.Length != has)
            return false;
        to.Begin(3).Add("SET"u8).Add(key).Add((byte[])[.. value.Text, .. end]);
        if (expires >= 0)
            to.Begin(3).Add("PEXPIREAT"u8).Add(key).Add(expires);
        return true;
    }

    // Null: there is no such string. The engine makes one rightly, and refuses a key of another type.
    private static long? LengthOf(EngineSession engine, ReadOnlySpan<byte> key)
    {
        Reply has = engine.Ask(engine.Question(2).Add("STRLEN"u8).Add(key));
        if (has.IsError)
            return null;
        long bytes = has.Integer;
        return bytes > 0 || engine.Ask(engine.Question(2).Add("EXISTS"u8).Add(key)).Integer > 0 ? bytes : null;
    }

    // How long its string is afterwards at least; 0 where it writes nothing, or will be refused.
    private static long LengthFor(CommandFrame command)
    {
        long length;
        if (command[0].Is("bitfield"))
            length = LengthOfFields(command.ToArrays());
        else if (!TryReadOffset(command[2], out long offset))
            length = 0;
        else if (command[0].Is("setrange"))
            length = command[3].IsEmpty ? 0 : offset + command[3].Length;
        else
            length = command[3] is [(byte)'0' or (byte)'1'] ? (offset / 8) + 1 : 0;
        return length <= LengthMax ? length : 0;
    }

    private static long LengthOfFields(byte[][] words)
    {
        long length = 0;
        for (int at = 2, count; at < words.Length; at += count)
        {
            bool writes = words[at].Is("set") || words[at].Is("incrby");
            count =
                writes ? 4
                : words[at].Is("get") ? 3
                : words[at].Is("overflow") ? 2
                : 0;
            if (count == 0 || at + count > words.Length)
                return 0;
            if (!writes)
                continue;
            bool inFields = words[at + 2] is [(byte)'#', ..];
            if (
                words[at + 1] is not [(byte)'i' or (byte)'u', .. var width]
                || !Numbers.TryRead(width, out long bits)
                || bits is < 1 or > 64
                || !TryReadOffset(words[at + 2].AsSpan(inFields ? 1 : 0), out long offset)
                || !Numbers.TryRead(words[at + 3], out _)
            )
                return 0;
            length = Math.Max(length, ((inFields ? offset * bits : offset) + bits + 7) / 8);
        }
        return length;
    }

    private static bool TryReadOffset(ReadOnlySpan<byte> text, out long offset) =>
        Numbers.TryRead(text, out offset) && offset is >= 0 and < 8 * LengthMax;
}
