using Garnet.server;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Access;

/// <summary>Checks the keys and channels of a command against a user's patterns.</summary>
internal static class Permissions
{
    private const string NoKey = "NOPERM this user has no permissions to access one of the keys used as arguments",
        NoChannel = "NOPERM this user has no permissions to access one of the channels used as arguments";

    /// <summary>The error for a command with a valid number of arguments; null when it is allowed.</summary>
    public static string? RefusalOf(ScopedUser user, CommandEntry entry, CommandFrame command)
    {
        // The engine takes the commands that only this server has for those of modules, and never sees them.
        if (user.CustomCommandsDenied.Contains(entry.Name))
            return $"NOPERM this user has no permissions to run the '{entry.Name}' command";
        KeyRules rules = user.Rules;
        return entry.Name switch
        {
            "publish" or "spublish" => rules.AllowsChannel(command[1], isPattern: false) ? null : NoChannel,
            "subscribe" or "ssubscribe" or "psubscribe" => AllowsChannels(rules, command, entry.Name[0] == 'p')
                ? null
                : NoChannel,
            _ => AllowsKeys(rules, entry, command) ? null : NoKey,
        };
    }

    private static bool AllowsChannels(KeyRules rules, CommandFrame command, bool arePatterns)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
            if (at++ > 0 && !rules.AllowsChannel(word, arePatterns))
                return false;
        return true;
    }

    private static bool AllowsKeys(KeyRules rules, CommandEntry entry, CommandFrame command)
    {
        switch (entry.Name)
        {
            case "set":
                return rules.AllowsKey(command[1], IndexOf(command, "get", 3) < 0 ? KeyUse.Write : KeyUse.Both);
            case "copy":
                return rules.AllowsKey(command[1], KeyUse.Read) && rules.AllowsKey(command[2], KeyUse.Write);
            case "move":
                return rules.AllowsKey(command[1], KeyUse.Both);
            case "coscan":
                return rules.AllowsKey(command[1], KeyUse.Read);
            case "object" or "memory":
                return command.Count < 3 || rules.AllowsKey(command[2], KeyUse.Read);
            case "sort" or "sort_ro":
                return !SortOptions.TryRead(command, out SortOptions sort, out _) || AllowsSort(rules, sort);
            case "rum.export":
                return rules.HasAllKeys(KeyUse.Read);
            // Their arguments do not show which keys they use.
            case "migrate" or "runtxp" or "debug" or "module" or "registercs":
                return rules.HasAllKeys(KeyUse.Both);
        }
        if (AddedCommands.WithEngines.GetValueOrDefault(entry.Name)?.KeySpecifications is not { } specs)
            return true;
        foreach (RespCommandKeySpecification spec in specs)
            if (!AllowsSpec(rules, spec, UseOf(spec.Flags, entry.Writes), command))
                return false;
        return true;
    }

    private static bool AllowsSort(KeyRules rules, SortOptions sort) =>
        rules.AllowsKey(sort.Key, KeyUse.Read)
        && (sort.Store is null || rules.AllowsKey(sort.Store, KeyUse.Write))
        && (
            rules.HasAllKeys(KeyUse.Read)
            || (!(sort.By is not null && sort.Sorts) && sort.Get.TrueForAll(static one => one is [(byte)'#']))
        );

    private static KeyUse UseOf(KeySpecificationFlags flags, bool writes)
    {
        const KeySpecificationFlags changes =
            KeySpecificationFlags.Update | KeySpecificationFlags.Insert | KeySpecificationFlags.Delete;
        if ((flags & changes) != 0)
            return (flags & KeySpecificationFlags.Access) != 0 ? KeyUse.Both : KeyUse.Write;
        return writes && (flags & KeySpecificationFlags.RO) == 0 ? KeyUse.Both : KeyUse.Read;
    }

    private static bool AllowsSpec(KeyRules rules, RespCommandKeySpecification spec, KeyUse use, CommandFrame command)
    {
        if (spec.BeginSearch is BeginSearchIndex index)
            return AllowsFrom(rules, spec, use, command, index.Index);
        if (spec.BeginSearch is not BeginSearchKeyword { StartFrom: > 0 } keyword)
            return rules.HasAllKeys(use);
        // Each occurrence: an option may be given twice.
        for (int at = keyword.StartFrom; (at = IndexOf(command, keyword.Keyword, at) + 1) > 0; )
            if (!AllowsFrom(rules, spec, use, command, at))
                return false;
        return true;
    }

    private static bool AllowsFrom(
        KeyRules rules,
        RespCommandKeySpecification spec,
        KeyUse use,
        CommandFrame command,
        int start
    )
    {
        // Where the count is unclear, every remaining argument is taken for a key.
        (int first, long last, int step) = spec.FindKeys switch
        {
            FindKeysRange range => (
                start,
                range.LastKey + (long)(range.LastKey < 0 ? command.Count : start),
                range.KeyStep
            ),
            FindKeysKeyNum counted
                when start + counted.KeyNumIdx < command.Count
                    && Numbers.TryRead(command[start + counted.KeyNumIdx], out long count)
                    && count is >= 0 and <= int.MaxValue => (
                start + counted.FirstKey,
                start + counted.FirstKey + (count - 1) * counted.KeyStep,
                counted.KeyStep
            ),
            _ => (start, command.Count, 1),
        };
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at >= first && (at - first) % Math.Max(1, step) == 0 && at <= last && !rules.AllowsKey(word, use))
                return false;
            if (++at > last)
                break;
        }
        return true;
    }

    private static int IndexOf(CommandFrame command, string keyword, int from)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            if (at >= from && word.Is(keyword))
                return at;
            at++;
        }
        return -1;
    }
}
