namespace Rum.Tests;

/// <summary>How the commands of a case are sent.</summary>
internal enum Setting
{
    Plain,
    Transaction,
    Script,
}

/// <summary>Commands that both servers get, on keys that are made anew for them.</summary>
/// <param name="Docs">The documentation of each command.</param>
/// <param name="Commands">Their words.</param>
/// <param name="Setting">How they are sent.</param>
/// <param name="Protocol">2 or 3.</param>
/// <param name="Expiring">A bit for each of <see cref="Keys"/> that gets an expiry.</param>
internal sealed record Case(CommandDoc[] Docs, string[][] Commands, Setting Setting, int Protocol, int Expiring)
{
    /// <summary>The keys that are made before, and read afterwards.</summary>
    public string[] Keys { get; } =
    [
        .. Commands
            .SelectMany(static words => words.Skip(1))
            .Where(word => Samples.KeyNames.Contains(word) || Docs[0].IsData)
            .Concat(
                Docs[0].Name switch
                {
                    "sort" or "sort_ro" => ["text2", "hash1"],
                    "keys" or "scan" or "randomkey" or "dbsize" or "flushdb" or "flushall" =>
                    [
                        "text",
                        "list",
                        "zset",
                        "stream",
                    ],
                    _ => Docs[0].Group == "scripting" ? (string[])["new"] : [],
                }
            )
            .Distinct(),
    ];

    /// <summary>
    /// The command that makes a key, or null. The empty name is missing, a string, or of the commands' type.
    /// </summary>
    public string[]? MakerOf(string key)
    {
        string model = (key, Expiring % 3, Docs[0].Group) switch
        {
            (not "", _, _) or (_, 0, _) => key,
            (_, 1, _) => "none",
            (_, _, "list" or "set" or "hash" or "geo" or "stream") => Docs[0].Group,
            (_, _, "sorted-set") => "lex",
            (_, _, "hyperloglog") => "log",
            _ => "list",
        };
        return Samples.Keys.TryGetValue(model, out string[]? make) ? [make[0], key, .. make[2..]] : null;
    }

    /// <summary>The same with PING in place of a command.</summary>
    public Case Without(int index) =>
        this with
        {
            Commands = [.. Commands.Select((words, i) => i == index ? ["PING"] : words)],
        };

    public override string ToString() =>
        string.Join(
            "; ",
            Commands.Select(static words => string.Join(' ', words.Select(static word => word == "" ? "\"\"" : word)))
        ) + $" ({Setting}, RESP{Protocol}, expiring {Expiring & ((1 << Keys.Length) - 1):b})";
}
