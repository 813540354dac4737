using Rum.KeyValue.Dumps;
using Rum.KeyValue.Protocol;
using static Rum.KeyValue.Commands.ErrorTexts;

namespace Rum.KeyValue.Commands;

/// <summary>Options that Redis refuses, while the engine passes over them or takes them for others.</summary>
internal static class Checks
{
    public static IEnumerable<(string Name, CommandCheck Check)> All =>
        [
            ("linsert", static command => command[2].Is("BEFORE") || command[2].Is("AFTER") ? null : Syntax),
            ("zrange", static command => Options(command, 4, ["BYSCORE", "BYLEX", "REV", "WITHSCORES"], "LIMIT", 2)),
            ("scan", static command => Options(command, 2, [], "MATCH COUNT TYPE", 1)),
            ("bitcount", static command => command.Count == 3 ? Syntax : null),
            ("zadd", ScoresAndMembers),
        ];

    // The engine would add the members before the first wrong one.
    private static string? ScoresAndMembers(CommandFrame command)
    {
        int at = 0,
            first = 2;
        string? fault = null;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at == first && word is [>= (byte)'A', ..] && IsAny(word, ["NX", "XX", "GT", "LT", "CH", "INCR"]))
                first++;
            else if (at >= first && (at - first) % 2 == 0 && !Scores.TryRead(word, out _))
                fault = "ERR value is not a valid float";
            at++;
        }
        return at == first || (at - first) % 2 != 0 ? Syntax : fault;
    }

    // Words from a place on: options that stand alone, and others with so many values.
    private static string? Options(
        CommandFrame command,
        int from,
        ReadOnlySpan<string> alone,
        string withValues,
        int values
    )
    {
        int i = 0,
            skip = from;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (i++ < skip)
                continue;
            if (IsAny(word, alone))
                continue;
            if (!IsAny(word, withValues.Split(' ')))
                return Syntax;
            skip = i + values;
            if (skip > command.Count)
                return Syntax;
        }
        return null;
    }

    private static bool IsAny(ReadOnlySpan<byte> word, ReadOnlySpan<string> names)
    {
        foreach (string name in names)
        {
            if (word.Is(name))
                return true;
        }
        return false;
    }
}
