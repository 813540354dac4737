using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;
using static Rum.KeyValue.Events.KeyEventWhen;

namespace Rum.KeyValue.Events;

/// <summary>Rules for events that depend on arguments, which may be invalid. Null: no event.</summary>
internal static class KeyEventForms
{
    private static readonly string[] s_zaddOptions = ["NX", "XX", "GT", "LT", "CH"];

    /// <summary>For a command that replaces a key with its result, and deletes it for an empty one.</summary>
    public static KeyEventRule Store(char kind, string name, int key = 1) =>
        new(kind, name, Stored, key) { Probe = Probe.Exists(key) };

    public static KeyEventRule? OfTwoKeys(KeyEventRule rule, CommandFrame command) =>
        command[1].SequenceEqual(command[2]) ? null : rule;

    public static KeyEventRule? OfSetRange(KeyEventRule rule, CommandFrame command) => command[3].IsEmpty ? null : rule;

    public static KeyEventRule? OfBitField(KeyEventRule rule, CommandFrame command) =>
        command.Has("SET", from: 2) || command.Has("INCRBY", from: 2) ? rule : null;

    public static KeyEventRule? OfGetEx(KeyEventRule rule, CommandFrame command) =>
        command.Count == 2 ? null
        : command[2].Is("PERSIST") ? rule with { Name = "persist", Probe = Probe.Expiry }
        : rule;

    /// <summary>With a time in the past, RESTORE only deletes what it would replace.</summary>
    public static KeyEventRule OfRestore(KeyEventRule rule, CommandFrame command) =>
        command.Has("ABSTTL", from: 4)
        && Numbers.TryRead(command[2], out long expiresMs)
        && expiresMs > 0
        && expiresMs <= DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()
            ? new('g', "del") { Probe = Probe.Exists(1) }
            : rule;

    public static KeyEventRule OfZAdd(KeyEventRule rule, CommandFrame command)
    {
        int at = 2;
        while (at < command.Count - 1 && command[at].IsAny(s_zaddOptions))
            at++;
        return command[at].Is("INCR") ? rule with { Name = "zincr" } : rule;
    }

    /// <summary>For LMPOP and its relatives, whose keys are followed by the end that they take from.</summary>
    public static KeyEventRule? OfPop(KeyEventRule rule, CommandFrame command)
    {
        int countAt = command[0][0] is (byte)'b' or (byte)'B' ? 2 : 1;
        if (!Numbers.TryRead(command[countAt], out long keys) || keys < 1 || keys >= command.Count - countAt - 1)
            return null;
        string end = command[countAt + 1 + (int)keys].Shown().ToLowerInvariant();
        return rule with
        {
            Name =
                rule.Class == 'z' ? $"zpop{end}"
                : end == "left" ? "lpop"
                : "rpop",
        };
    }

    public static KeyEventRule? OfSort(KeyEventRule rule, CommandFrame command) => StoreOf(rule, command, first: 2);

    public static KeyEventRule? OfRadius(KeyEventRule rule, CommandFrame command) => StoreOf(rule, command, first: 5);

    // The last STORE counts. A key or a pattern may look like an option.
    private static KeyEventRule? StoreOf(KeyEventRule rule, CommandFrame command, int first)
    {
        byte[][] words = command.ToArrays();
        int key = 0;
        for (int at = first; at + 1 < words.Length; at++)
        {
            if (words[at].IsAny("STORE", "STOREDIST"))
                key = ++at;
            else if (words[at].IsAny("BY", "GET"))
                at++;
        }
        return key == 0 ? null : Store(rule.Class, rule.Name, key);
    }
}
