using System.Globalization;
using System.Text;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;
using Rum.KeyValue.Syntax;

namespace Rum.KeyValue.Commands;

/// <summary>Commands for hashes and sets that the engine carries out differently from Redis.</summary>
internal static class CollectionCommands
{
    public static IEnumerable<CommandEntry> All(FieldExpiries expiries) =>
        [
            new Planner(
                AddInteger,
                (engine, command) => !expiries.AreUsed && HasLastingInteger(engine, command),
                "hincrby"
            )
            {
                ReadsField = true,
            }.For("hincrby", 4, needsRoom: true),
            new Planner(AddFloat) { ReadsField = true }.For("hincrbyfloat", 4, needsRoom: true),
            CommandEntry.Amended("hgetall", 2, AsMap) with
            {
                OnlyResp3 = true,
            },
            OfSets(Planner.AllKeys).For("sinter", -2),
            OfSets(Planner.AllKeys).For("sdiff", -2),
            OfSets(CountedKeys).For("sintercard", -3),
            OfSets(Planner.AllKeys).For("sinterstore", -3, needsRoom: true),
            OfSets(Planner.AllKeys).For("sdiffstore", -3, needsRoom: true),
        ];

    private static Reply FieldOf(EngineSession engine, CommandFrame command) =>
        engine.Ask(engine.Question(3).Add("HGET"u8).Add(command[1]).Add(command[2]));

    // The engine also counts on from "007" and "+5".
    private static bool HasLastingInteger(EngineSession engine, CommandFrame command) =>
        FieldOf(engine, command) is var old
        && (
            old.IsNull || old.IsError || (Numbers.TryRead(old.Text, out _) && FieldExpiries.IsLasting(engine, command))
        );

    private static void AddInteger(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        if (HasLastingInteger(engine, command))
        {
            FieldExpiries.AddWrite(engine, command, changes, reply);
            return;
        }
        Reply old = FieldOf(engine, command);
        Numbers.TryRead(command[3], out long step);
        if (!Numbers.TryRead(old.IsNull ? "0"u8 : old.Text, out long number))
            reply.Error("ERR hash value is not an integer");
        else if ((Int128)number + step != unchecked(number + step))
            reply.Error(ErrorTexts.Overflow);
        else
        {
            byte[] sum = Encoding.ASCII.GetBytes((number + step).ToString(CultureInfo.InvariantCulture));
            FieldExpiries.SetValue(engine, command[1], command[2], sum, changes);
            reply.Integer(number + step);
        }
    }

    private static void AddFloat(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        Reply old = FieldOf(engine, command);
        ReadOnlySpan<byte> number = old.IsNull ? "0"u8 : old.Text;
        if (old.IsError)
            reply.Raw(old.Bytes);
        else if (!Floats.TryReadLong(number, out _))
            reply.Error("ERR hash value is not a float");
        else if (Floats.Sum(number, command[3]) is not { } sum)
            reply.Error(ErrorTexts.NotFinite);
        else
        {
            FieldExpiries.SetValue(engine, command[1], command[2], sum, changes);
            reply.Bulk(sum);
        }
    }

    // For a missing key the engine writes an array.
    private static void AsMap(Reply answer, ReplyWriter reply) =>
        reply.Raw(answer.Kind == '*' && answer.Count == 0 ? "%0\r\n"u8 : answer.Bytes);

    // The engine stops at a missing set, and does not see the types of the keys after it.
    private static Planner OfSets(Func<byte[][], byte[][]> keys) =>
        new(Combine, AreSets, "sadd", "srem") { Keys = keys };

    private static byte[][] CountedKeys(byte[][] words) =>
        Numbers.TryRead(words[1], out long count) ? words[2..(2 + (int)count)] : [];

    private static void Combine(EngineSession engine, CommandFrame command, Changes changes, ReplyWriter reply)
    {
        if (!AreSets(engine, command))
            reply.Error(ErrorTexts.WrongType);
        else if (command[0].Is("sinter") || command[0].Is("sdiff"))
            WriteSet(engine.Ask(command), reply);
        else
            changes.Add(command);
    }

    private static void WriteSet(Reply members, ReplyWriter reply)
    {
        if (!members.IsError)
            reply.Set(members.Count);
        reply.Raw(members.IsError ? members.Bytes : members.Elements);
    }

    private static bool AreSets(EngineSession engine, CommandFrame command)
    {
        (int at, int first, long count) = (
            0,
            command[0].Is("sinter") || command[0].Is("sdiff") ? 1 : 2,
            (long)command.Count
        );
        if (command[0].Is("sintercard"))
            Numbers.TryRead(command[1], out count);
        foreach (ReadOnlySpan<byte> key in command)
            if (at++ >= first && at <= first + count && engine.Ask("SCARD"u8, key).IsError)
                return false;
        return true;
    }
}
