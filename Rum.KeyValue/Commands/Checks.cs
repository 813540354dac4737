using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Commands;

/// <summary>Options that Redis refuses, while the engine passes over them or takes them for others.</summary>
internal static class Checks
{
    private const string Syntax = "ERR syntax error";

    public static IEnumerable<(string Name, CommandCheck Check)> All =>
        [
            ("linsert", static command => command[2].Is("BEFORE") || command[2].Is("AFTER") ? null : Syntax),
            ("zrange", static command => Options(command, 4, ["BYSCORE", "BYLEX", "REV", "WITHSCORES"], "LIMIT", 2)),
            ("scan", static command => Options(command, 2, [], "MATCH COUNT TYPE", 1)),
            ("bitcount", static command => command.Count == 3 ? Syntax : null),
        ];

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
