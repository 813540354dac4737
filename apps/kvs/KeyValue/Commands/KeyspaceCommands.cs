using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>Commands about keys as such that the engine lacks, or that would read the whole store.</summary>
internal static class KeyspaceCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            new("dbsize", 1, CountKeys),
            new("type", 2, static (session, command, reply) => reply.Raw(session.Engine.AskType(command[1]).Bytes)),
            new("copy", -3, Copy, NeedsRoom: true) { LastKey = 2 },
            new("move", 3, Move) { LastKey = 1 },
            new("swapdb", 3, RefuseSwap),
            new("rename", 3, Rename) { LastKey = 2 },
            new("renamenx", 3, Rename) { LastKey = 2 },
        ];

    private static void CountKeys(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.MayRun("KEYS"u8, reply))
            reply.Integer(session.Server.Engine.CountKeys(session.Database));
    }

    private static void Copy(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        byte[][] words = command.ToArrays();
        int database = session.Database;
        bool replace = false;
        for (int i = 3; i < words.Length; i++)
        {
            if (words[i].Is("REPLACE"))
                replace = true;
            else if (words[i].Is("DB") && i + 1 < words.Length)
            {
                if (!TryDatabase(session, words[++i], reply, out database))
                    return;
            }
            else
            {
                reply.Error(ErrorTexts.Syntax);
                return;
            }
        }
        if (database == session.Database && words[1].AsSpan().SequenceEqual(words[2]))
            reply.Error("ERR source and destination objects are the same");
        else if (session.MayRun("RENAME"u8, reply))
            reply.Integer(
                ValueCopy.Run(session.Server, session.Database, words[1], database, words[2], replace, delete: false)
                    ? 1
                    : 0
            );
    }

    private static void Move(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!TryDatabase(session, command[2], reply, out int database))
            return;
        byte[] key = command[1].ToArray();
        if (database == session.Database)
            reply.Error("ERR source and destination objects are the same");
        else if (session.MayRun("RENAME"u8, reply))
            reply.Integer(
                ValueCopy.Run(session.Server, session.Database, key, database, key, replace: false, delete: true)
                    ? 1
                    : 0
            );
    }

    // The engine would swap them in memory only: each has files of its own, and a start would take it back.
    private static void RefuseSwap(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.MayRun(command[0], reply))
            reply.Error("ERR SWAPDB is not supported: have clients SELECT the other database, or MOVE the keys");
    }

    /// <summary>Reads the number of a database; if it is wrong, the reply says why.</summary>
    public static bool TryDatabase(ClientSession session, ReadOnlySpan<byte> text, ReplyWriter reply, out int database)
    {
        bool isNumber = Numbers.TryRead(text, out long number);
        bool isRight = isNumber && number >= 0 && number < session.Server.Engine.DatabasesMax;
        if (!isRight)
            reply.Error(
                !isNumber ? ErrorTexts.NoInteger
                : number == (int)number ? "ERR DB index is out of range"
                : $"ERR value is out of range, value must between {int.MinValue} and {int.MaxValue}"
            );
        database = isRight ? (int)number : 0;
        return isRight;
    }

    // Garnet 2.2.13's own leaves a collection or a large value without its contents, which ends the connection or the
    // server.
    private static void Rename(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        GarnetEngine engine = session.Server.Engine;
        (byte[] from, byte[] to) = (command[1].ToArray(), command[2].ToArray());
        bool replace = command[0].Is("rename");
        bool isSame = from.AsSpan().SequenceEqual(to),
            renamed =
                !isSame && ValueCopy.Run(session.Server, session.Database, from, session.Database, to, replace, true);
        if (!renamed && ((replace && !isSame) || !engine.HasKey(session.Database, from)))
            reply.Error("ERR no such key");
        else if (replace)
            reply.Ok();
        else
            reply.Integer(renamed ? 1 : 0);
    }
}
