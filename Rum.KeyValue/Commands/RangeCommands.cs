using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>Indexes and counts of 64 bits, of which the engine takes 32. No value is long enough to tell.</summary>
internal static class RangeCommands
{
    private const long Bound = 1 << 30;

    public static IEnumerable<CommandEntry> All =>
        [
            Of("lrange", 4, 2, 3),
            Of("lindex", 3, 2, 2),
            Of("lrem", 4, 2, 2),
            Of("lpop", -2, 2, 2),
            Of("rpop", -2, 2, 2),
            Of("zpopmin", -2, 2, 2),
            Of("zpopmax", -2, 2, 2),
            Of("zrevrange", -4, 2, 3),
            Of("zremrangebyrank", 4, 2, 3),
            Of("getrange", 4, 2, 3),
            Of("substr", 4, 2, 3),
            Of("zrange", -4, 2, 3) with
            {
                OnlyIf = static command =>
                    HasLarge(command, 2, 3) && (command.Count == 4 || !command.ToArrays()[4..].Any(IsNotByRank)),
            },
        ];

    /// <summary>Whether a number among some strings of a command is out of the engine's range.</summary>
    public static bool HasLarge(CommandFrame command, int first, int last)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at > last)
                break;
            if (at++ >= first && IsLarge(word))
                return true;
        }
        return false;
    }

    private static bool IsNotByRank(byte[] option) => option.Is("BYSCORE") || option.Is("BYLEX");

    private static bool IsLarge(ReadOnlySpan<byte> word) =>
        word.Length >= 10 && Numbers.TryRead(word, out long number) && number is < -Bound or > Bound;

    private static CommandEntry Of(string name, int arity, int first, int last) =>
        new(name, arity, (session, command, reply) => Run(session, command, reply, first, last))
        {
            OnlyIf = command => HasLarge(command, first, last),
        };

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply, int first, int last)
    {
        CommandWriter bounded = session.Engine.Question(command.Count);
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at >= first && at <= last && IsLarge(word))
                bounded.Add(word[0] == '-' ? -Bound : Bound);
            else
                bounded.Add(word);
            at++;
        }
        reply.Raw(session.Engine.Ask(bounded).Bytes);
    }
}
