namespace Rum.Tests;

/// <summary>What rum-kvs may refuse although Redis accepts it. docs/using/kvs.md must name each of these.</summary>
internal static class ListedRefusals
{
    // With their subcommands, and with any error.
    private static readonly string[] s_commands =
    [
        "XREAD",
        "XREADGROUP",
        "XGROUP",
        "XINFO",
        "XACK",
        "XCLAIM",
        "XAUTOCLAIM",
        "XPENDING",
        "XDEL",
        "XTRIM",
        "XSETID",
        "FUNCTION",
        "FCALL",
        "FCALL_RO",
        "MODULE LOAD",
        "MODULE LOADEX",
        "MODULE UNLOAD",
        "REPLICAOF",
        "SLAVEOF",
        "FAILOVER",
        "SYNC",
        "PSYNC",
        "REPLCONF",
        "BGREWRITEAOF",
        "SWAPDB",
        "RESTORE-ASKING",
        "MEMORY PURGE",
        "ACL LOG",
        "ACL DRYRUN",
        "MONITOR",
        "DEBUG",
        "PFDEBUG",
        "PFSELFTEST",
        "OBJECT FREQ",
        "LATENCY DOCTOR",
        "LATENCY GRAPH",
        "LATENCY HISTOGRAM",
        "MEMORY DOCTOR",
        "MEMORY STATS",
        "MEMORY MALLOC-STATS",
        "CLIENT TRACKING",
        "CLIENT TRACKINGINFO",
        "CLIENT CACHING",
        "CLIENT PAUSE",
        "CLIENT REPLY",
        "SCRIPT DEBUG",
    ];

    // The beginning of an error, and the commands that may return it; none means all.
    private static readonly (string Error, string[] Commands)[] s_errors =
    [
        ("ERR invalid expire time:", []),
        ("ERR empty key names", ["ZRANGESTORE", "ZMPOP"]),
        ("ERR This server has no ACL file", ["ACL LOAD", "ACL SAVE"]),
        (
            "ERR Command not allowed inside a transaction",
            ["SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE"]
        ),
        ("ERR CLIENT UNBLOCK is not allowed", ["CLIENT UNBLOCK"]),
    ];

    /// <summary>All refused commands and all errors.</summary>
    public static IEnumerable<string> Entries => s_commands.Concat(s_errors.Select(static one => one.Error));

    /// <summary>The entry that refuses a command altogether, or null.</summary>
    public static string? EntryFor(CommandDoc doc) => Find(s_commands, doc);

    /// <summary>The entry that allows an error, or null.</summary>
    public static string? EntryFor(CommandDoc doc, RespValue reply)
    {
        if (!reply.IsError)
            return null;
        foreach ((string error, string[] commands) in s_errors)
        {
            bool applies = commands.Length == 0 || Find(commands, doc) is not null;
            if (applies && reply.Text.StartsWith(error, StringComparison.Ordinal))
                return error;
        }
        return EntryFor(doc);
    }

    private static string? Find(string[] commands, CommandDoc doc) =>
        Array.Find(commands, command => $"{doc.Name} ".StartsWith($"{command} ", StringComparison.OrdinalIgnoreCase));
}
