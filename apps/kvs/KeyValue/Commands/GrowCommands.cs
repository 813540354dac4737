using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Commands that make a string longer. Garnet 2.2.13 keeps the length of a large one when it copies it to the log's
/// tail, and then writes beyond its end; so a large one is written anew. Where it lengthens one in place, SETRANGE
/// leaves old bytes in the gap, and SETBIT and BITFIELD take the expiry away; so the zeros are appended first, in
/// the same transaction.
/// </summary>
internal static class GrowCommands
{
    /// <summary>The longest string.</summary>
    public const long LengthMax = 512L << 20;

    // Shorter strings lie within the log's pages, however small those are.
    private const int Large = 500_000;

    public static IEnumerable<CommandEntry> All =>
        [
            new("append", 3, Append, NeedsRoom: true) { OnlyCold = true, LastKey = 1 },
            new("setrange", 4, SetRange, NeedsRoom: true) { LastKey = 1 },
            new("setbit", 4, Grow, NeedsRoom: true) { LastKey = 1 },
        ];

    /// <summary>Adds what appends zeros to a string of a known length, or creates it.</summary>
    public static void AddZeros(EngineSession engine, Changes changes, ReadOnlySpan<byte> key, long has, long count) =>
        TryAddEnd(engine, changes, key, has, new byte[count]);

    // Nothing, put into a key that isn't there, creates none.
    private static void SetRange(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (command[3].IsEmpty)
            reply.Raw(session.Engine.Ask(session.Engine.Question(2).Add("STRLEN"u8).Add(command[1])).Bytes);
        else
            Grow(session, command, reply);
    }

    private static void Append(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;

        // Not in the client's own session, whose watched keys a transaction would forget.
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        long? appended = AppendToLarge(session, engine, command[1], command[2]);
        session.Server.Engine.Return(engine, session.Database);
        if (appended is long bytes)
            reply.Integer(bytes);
        else
            reply.Raw(session.Engine.Ask(command).Bytes);
    }

    private static void Grow(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        long length = LengthFor(command);
        Reply result;
        Changes changes;
        do
        {
            session.Server.Engine.Watch(engine, session.Database, command[1]);
            changes = engine.BeginChanges();
            // A string that expires meanwhile adds nothing, and the engine creates it rightly.
            if (LengthOf(engine, command[1]) is long has && has < length)
                AddZeros(engine, changes, command[1], has, length - has);
            changes.Add(command);
            result = changes.Execute(engine);
        } while (result.IsNull);
        ReadOnlySpan<byte> replies = result.IsError ? result.Bytes : result.Elements;
        for (int i = 1; i < changes.Count && !result.IsError; i++)
            Reply.Take(ref replies);
        reply.Raw(replies);
        session.Server.Engine.Return(engine, session.Database);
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
        var changes = new Changes();
        bool isSame = LengthOf(engine, key) == has && TryAddEnd(engine, changes, key, has, end);
        // Also with nothing in it: it ends the watch.
        return !changes.Execute(engine).IsNull && isSame;
    }

    private static bool TryAddEnd(
        EngineSession engine,
        Changes changes,
        ReadOnlySpan<byte> key,
        long has,
        ReadOnlySpan<byte> end
    )
    {
        if (has < Large)
        {
            changes.Begin(3).Add("APPEND"u8).Add(key).Add(end);
            return true;
        }
        long expiresMs = engine.Ask("PEXPIRETIME"u8, key).Integer;
        Reply value = engine.Ask("GET"u8, key);
        if (value.Text.Length != has)
            return false;
        changes.Begin(3).Add("SET"u8).Add(key).Add((byte[])[.. value.Text, .. end]);
        changes.KeepExpiry(key, expiresMs);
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

    // How long its string is afterwards at least.
    private static long LengthFor(CommandFrame command)
    {
        Numbers.TryRead(command[2], out long offset);
        return command[0].Is("setrange") ? offset + command[3].Length : (offset / 8) + 1;
    }
}
