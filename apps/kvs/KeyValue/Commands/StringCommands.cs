using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>Commands for strings that the engine carries out differently from Redis.</summary>
internal static class StringCommands
{
    public const string NoStrings = "ERR The specified keys must contain string values";

    public static IEnumerable<CommandEntry> All =>
        [
            // With these options the engine deletes a collection first, and then finds no key.
            new Planner(Replace, IsNoCollection, "set") { SuitsOnlyAlone = true }.For("set", -3, needsRoom: true) with
            {
                OnlyIf = static command =>
                    command.Count > 3 && (command.Has("XX", from: 3) || command.Has("KEEPTTL", from: 3)),
            },
            new Planner(AddFloat).For("incrbyfloat", 3, needsRoom: true),
            new Planner(BitField.Plan).For("bitfield", -2, needsRoom: true) with
            {
                OnlyIf = BitField.NeedsPlan,
            },
            new Planner(BitField.Plan).For("bitfield_ro", -2) with
            {
                OnlyIf = BitField.NeedsPlan,
            },
            new Planner(Compare, static (engine, command) => ErrorOfComparison(engine, command) is null)
            {
                Keys = static words => words[1..3],
            }.For("lcs", -3),
            new Planner(RoundExpiry).For("expiretime", 2),
            new("mset", -3, SetAll, NeedsRoom: true)
            {
                OnlyIf = static command => command.Count > 3,
                After = static (answer, reply) => reply.Raw(answer.Bytes),
            },
            CommandEntry.Amended("mget", -2, WithNulls) with
            {
                OnlyResp3 = true,
            },
        ];

    // Outside of a transaction the engine sets one key after the other.
    private static void SetAll(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        using Loan loan = session.Borrow();
        if (
            !session.MayRun(command[0], reply)
            || (
                session.Server.Engine.IsCluster
                && !loan.HasKeys([.. command.ToArrays().Where(static (_, i) => i % 2 == 1)], reply)
            )
        )
            return;
        Changes changes = loan.Engine.BeginChanges();
        changes.Add(command);
        Reply result = changes.Execute(loan.Engine);
        reply.Raw(result.IsError ? result.Bytes : result.Elements);
    }

    private static bool IsNoCollection(EngineSession engine, CommandFrame command) =>
        !engine.Ask("STRLEN"u8, command[1]).IsError;

    private static void Replace(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        bool gets = command.Has("GET", from: 3);
        Reply old = engine.Ask(gets ? "GET"u8 : "EXISTS"u8, command[1]);
        (bool exists, bool isRefused) = gets ? (!old.IsNull, old.IsError) : (old.Integer > 0, false);
        bool sets = !isRefused && !command.Has(exists ? "NX" : "XX", from: 3);
        if (gets ? !exists : !sets)
            reply.Null();
        else if (gets)
            reply.Raw(old.Bytes);
        else
            reply.Ok();
        if (!sets)
            return;
        byte[][] words =
        [
            .. command
                .ToArrays()
                .Where(
                    static (word, i) =>
                        i < 3 || !(word.Is("XX") || word.Is("NX") || word.Is("GET") || word.Is("KEEPTTL"))
                ),
        ];
        CommandWriter set = changes.Begin(words.Length);
        foreach (byte[] word in words)
            set.Add(word);
        if (command.Has("KEEPTTL", from: 3))
            changes.KeepExpiry(command[1], engine.Ask("PEXPIRETIME"u8, command[1]).Integer);
    }

    // The engine adds with the 53 bits of a double, so 0.1 and 0.2 would not give 0.3.
    private static void AddFloat(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        Reply old = engine.Ask("GET"u8, command[1]);
        ReadOnlySpan<byte> number = old.IsNull ? "0"u8 : old.Text;
        if (old.IsError)
            reply.Raw(old.Bytes);
        else if (!Floats.TryReadLong(number, out _) || !Floats.TryReadLong(command[2], out _))
            reply.Error(ErrorTexts.NoFloat);
        else if (Floats.Sum(number, command[2]) is not { } sum)
            reply.Error(ErrorTexts.NotFinite);
        else
        {
            changes.Begin(4).Add("SET"u8).Add(command[1]).Add(sum).Add("KEEPTTL"u8);
            reply.Bulk(sum);
        }
    }

    private static void Compare(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        if (ErrorOfComparison(engine, command) is { } error)
            reply.Error(error);
        else
            changes.Add(command);
    }

    // LCS needs a table with a number for each pair of bytes.
    private static string? ErrorOfComparison(EngineSession engine, CommandFrame command)
    {
        long cells = 1;
        for (int at = 1; at <= 2; at++)
        {
            Reply length = engine.Ask("STRLEN"u8, command[at]);
            if (length.IsError)
                return NoStrings;
            cells *= length.Integer + 1;
        }
        return cells > GrowCommands.LengthMax / sizeof(int)
            ? "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"
            : null;
    }

    // The engine rounds down.
    private static void RoundExpiry(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        long ms = engine.Ask("PEXPIRETIME"u8, command[1]).Integer;
        reply.Integer(ms < 0 ? ms : (ms + 500) / 1000);
    }

    // The engine writes the null of RESP2.
    private static void WithNulls(Reply answer, ReplyWriter reply)
    {
        if (answer.IsError)
        {
            reply.Raw(answer.Bytes);
            return;
        }
        reply.Array(answer.Count);
        for (ReadOnlySpan<byte> rest = answer.Elements; !rest.IsEmpty; )
        {
            Reply value = Reply.Take(ref rest);
            if (value.IsNull)
                reply.Null();
            else
                reply.Raw(value.Bytes);
        }
    }
}
