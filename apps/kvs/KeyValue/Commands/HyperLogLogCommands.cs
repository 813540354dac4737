using Garnet.server;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// PFADD, PFCOUNT and PFMERGE. The engine drops the expiry of a key that it changes, creates none without an element,
/// and merges the sources before the first wrong one.
/// </summary>
internal static class HyperLogLogCommands
{
    private static readonly byte[] s_empty = Empty();

    public static IEnumerable<CommandEntry> All =>
        [
            new Planner(Add, IsPlainAdd, "pfadd") { SuitsOnlyAlone = true }.For("pfadd", -2, needsRoom: true),
            new Planner(Count, AreStrings, "pfadd") { Keys = Planner.AllKeys }.For("pfcount", -2),
            new Planner(Merge) { Keys = Planner.AllKeys }.For("pfmerge", -2, needsRoom: true),
        ];

    private static bool IsPlainAdd(EngineSession engine, CommandFrame command) =>
        command.Count > 2 && engine.Ask("PEXPIRETIME"u8, command[1]).Integer < 0 && ErrorOf(engine, command[1]) is null;

    private static bool AreStrings(EngineSession engine, CommandFrame command)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> key in command)
            if (at++ > 0 && engine.Ask("STRLEN"u8, key).IsError)
                return false;
        return true;
    }

    private static void Add(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        long expiresMs = engine.Ask("PEXPIRETIME"u8, command[1]).Integer;
        if (ErrorOf(engine, command[1]) is { } error)
        {
            reply.Error(error);
        }
        else if (command.Count == 2)
        {
            reply.Integer(TryCreate(command[1], expiresMs, changes) ? 1 : 0);
        }
        else
        {
            changes.Add(command);
            changes.KeepExpiry(command[1], expiresMs);
        }
    }

    private static void Count(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        if (AreValid(engine, command, reply))
            changes.Add(command);
    }

    private static void Merge(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        long expiresMs = engine.Ask("PEXPIRETIME"u8, command[1]).Integer;
        if (!AreValid(engine, command, reply))
            return;
        TryCreate(command[1], expiresMs, changes);
        changes.Add(command);
        changes.KeepExpiry(command[1], expiresMs);
        reply.Ok();
    }

    private static bool TryCreate(ReadOnlySpan<byte> key, long expiresMs, Changes changes)
    {
        const long Missing = -2;
        if (expiresMs == Missing)
            changes.Begin(3).Add("SET"u8).Add(key).Add(s_empty);
        return expiresMs == Missing;
    }

    private static bool AreValid(EngineSession engine, CommandFrame command, ReplyWriter reply)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> key in command)
        {
            if (at++ == 0 || ErrorOf(engine, key) is not { } error)
                continue;
            reply.Error(error);
            return false;
        }
        return true;
    }

    // The engine does not check a value that it copies from the silos, and then fails with the key locked.
    private static unsafe string? ErrorOf(EngineSession engine, ReadOnlySpan<byte> key)
    {
        const int HeaderBytes = 18;
        Reply value = engine.Ask("GET"u8, key);
        if (value.IsNull || value.IsError)
            return value.IsNull ? null : ErrorTexts.WrongType;
        fixed (byte* bytes = value.Text)
        {
            return value.Text.Length >= HeaderBytes && HyperLogLog.DefaultHLL.IsValidHYLL(bytes, value.Text.Length)
                ? null
                : "WRONGTYPE Key is not a valid HyperLogLog string value.";
        }
    }

    private static unsafe byte[] Empty()
    {
        var bytes = new byte[HyperLogLog.DefaultHLL.SparseBytes];
        fixed (byte* start = bytes)
            HyperLogLog.DefaultHLL.InitSparse(start);
        return bytes;
    }
}
