using Rum.KeyValue.Dumps;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>DUMP and RESTORE in Redis's format. The engine's know only some strings.</summary>
internal static class DumpCommands
{
    public static IEnumerable<CommandEntry> All =>
        [new("dump", 2, Dump) { LastKey = 1 }, new("restore", -4, Restore, NeedsRoom: true) { LastKey = 1 }];

    /// <summary>A key's payload and when it expires; null: there is no such key.</summary>
    public static byte[]? PayloadOf(GarnetEngine owner, int database, ReadOnlySpan<byte> key, out long expiresMs)
    {
        EngineSession engine = owner.Borrow(database);
        StoredValue? value = KeyValues.Read(engine, key, out expiresMs);
        bool losesExpiries =
            value is { Kind: ValueKind.Hash }
            && FieldExpiries.ReadAll(engine, key, value.Strings).Exists(static ms => ms >= 0);
        owner.Return(engine, database);
        return losesExpiries ? throw new NotSupportedException("hashes with expiring fields cannot be dumped")
            : value is null ? null
            : DumpPayload.Of(value);
    }

    private static void Dump(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        if (PayloadOf(session.Server.Engine, session.Database, command[1], out _) is { } payload)
            reply.Bulk(payload);
        else
            reply.Null();
    }

    private static void Restore(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun(command[0], reply))
            return;
        if (TryRestore(session.Server.Engine, session.Database, command.ToArrays()) is { } error)
            reply.Error(error);
        else
            reply.Ok();
    }

    private static string? TryRestore(GarnetEngine engine, int database, byte[][] words)
    {
        const string Exists = "BUSYKEY Target key name already exists.";
        if (ReadOptions(words, out bool replaces, out bool isAbsolute) is { } wrong)
            return wrong;
        if (!replaces && engine.HasKey(database, words[1]))
            return Exists;
        if (!Numbers.TryRead(words[2], out long time))
            return ErrorTexts.NoInteger;
        if (time < 0)
            return "ERR Invalid TTL value, must be >= 0";
        if (!DumpPayload.IsIntact(words[3]))
            return "ERR DUMP payload version or checksum are wrong";
        StoredValue value;
        try
        {
            value = DumpPayload.Read(words[3]);
        }
        catch (InvalidDataException)
        {
            return "ERR Bad data format";
        }
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            expiresMs = time == RdbEntry.Never || isAbsolute ? time : now + time;
        if (Math.Max(time, expiresMs) > ExpirySyntax.LatestMs)
            return ExpirySyntax.TooLate;
        var commands = new CommandWriter();
        commands.Begin(1).Add("MULTI"u8).Begin(2).Add("DEL"u8).Add(words[1]);
        if (expiresMs == RdbEntry.Never || expiresMs > now)
            KeyValues.Describe(value, expiresMs, words[1], commands);
        return TryStore(engine, database, value, commands.Begin(1).Add("EXEC"u8), replaces ? null : words[1])
            ? null
            : Exists;
    }

    // There is no eviction, so a key's idle time and frequency are checked and not kept.
    private static string? ReadOptions(byte[][] words, out bool replaces, out bool isAbsolute)
    {
        (replaces, isAbsolute) = (false, false);
        byte[]? use = null;
        for (int i = 4; i < words.Length; i++)
        {
            bool isIdle = words[i].Is("IDLETIME");
            if (words[i].Is("REPLACE"))
                replaces = true;
            else if (words[i].Is("ABSTTL"))
                isAbsolute = true;
            else if (
                !(isIdle || words[i].Is("FREQ"))
                || i + 1 == words.Length
                || (use ??= words[i]).Is("IDLETIME") != isIdle
            )
                return ErrorTexts.Syntax;
            else if (!Numbers.TryRead(words[++i], out long number))
                return ErrorTexts.NoInteger;
            else if (number < 0 || (!isIdle && number > 255))
                return isIdle
                    ? "ERR Invalid IDLETIME value, must be >= 0"
                    : "ERR Invalid FREQ value, must be >= 0 and <= 255";
        }
        return null;
    }

    // False: the key that must be absent exists.
    private static bool TryStore(
        GarnetEngine engine,
        int database,
        StoredValue value,
        CommandWriter transaction,
        byte[]? absent
    )
    {
        EngineSession session = engine.Borrow(database);
        bool isFree = true;
        do
        {
            if (absent is null)
                continue;
            engine.Watch(session, database, absent);
            isFree = session.Ask(session.Question(2).Add("EXISTS"u8).Add(absent)).Integer == 0;
        } while (isFree && !KeyValues.TryStore(session, value, transaction));
        if (!isFree)
            session.Ask(session.Question(1).Add("UNWATCH"u8));
        engine.Return(session, database);
        return isFree;
    }
}
