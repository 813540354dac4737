using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Commands that make a string longer. Garnet 2.2.13 keeps the length of a large one when it copies it to the log's
/// tail, and then writes beyond its end; so an empty APPEND has it copied first. Where it lengthens one in place,
/// SETRANGE leaves old bytes in the gap, and SETBIT and BITFIELD take the expiry away; so APPEND adds the zeros.
/// </summary>
internal static class GrowCommands
{
    private const long LengthMax = 512L << 20;

    // Only APPEND can be in the engine's transaction: how many zeros the others need isn't known before it runs.
    public static IEnumerable<CommandEntry> All =>
        [
            new("append", 3, Grow, NeedsRoom: true)
            {
                OnlyCold = true,
                Before = new(static (command, to) => AddCopy(to.Begin(3), command[1])),
                LastKey = 1,
            },
            new("setrange", 4, SetRange, NeedsRoom: true) { LastKey = 1 },
            new("setbit", 4, Grow, NeedsRoom: true) { OnlyIf = Writes, LastKey = 1 },
            new("bitfield", -2, Grow, NeedsRoom: true) { OnlyIf = Writes, LastKey = 1 },
        ];

    private static bool Writes(CommandFrame command) => LengthFor(command) > 0;

    private static CommandWriter AddCopy(CommandWriter begun, ReadOnlySpan<byte> key) =>
        begun.Add("APPEND"u8).Add(key).Add(""u8);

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
        if (command[0].Is("append"))
            engine.Ask(AddCopy(engine.Question(3), key));
        else if (LengthFor(command) is > 0 and long length)
            Lengthen(session, engine, key, length);
        session.Server.Engine.Return(engine, session.Database);
        reply.Raw(session.Engine.Ask(command).Bytes);
    }

    private static void Lengthen(ClientSession session, EngineSession engine, ReadOnlySpan<byte> key, long length)
    {
        while (Lacks(engine, key, length) > 0)
        {
            session.Server.Engine.Watch(engine, session.Database, key);
            long zeros = Lacks(engine, key, length);
            var all = new CommandWriter();
            all.Begin(1).Add("MULTI"u8);
            if (zeros > 0)
            {
                AddCopy(all.Begin(3), key);
                all.Begin(3).Add("APPEND"u8).Add(key).Add(new byte[zeros]);
            }
            if (engine.TryExecute(all.Begin(1).Add("EXEC"u8)))
                return;
        }
    }

    // A key that isn't there is made rightly by the engine, and one of another type refused.
    private static long Lacks(EngineSession engine, ReadOnlySpan<byte> key, long length)
    {
        Reply has = engine.Ask(engine.Question(2).Add("STRLEN"u8).Add(key));
        long bytes = has.IsError ? length : has.Integer;
        bool isThere = bytes > 0 || engine.Ask(engine.Question(2).Add("EXISTS"u8).Add(key)).Integer > 0;
        return isThere ? length - bytes : 0;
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
