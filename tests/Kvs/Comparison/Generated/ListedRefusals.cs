using System.Text.RegularExpressions;

namespace Rum.Tests;

/// <summary>
/// The refusals in the table "Differences from Redis" of docs/KVS.md. A row that begins with "Refused" allows its
/// commands any error. A row that quotes the beginning of an error allows that one, to the commands that it names or,
/// if there are none, to all.
/// </summary>
internal sealed class ListedRefusals
{
    private readonly (string Entry, Regex Command, string Error)[] _all;

    public ListedRefusals()
    {
        string root = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(root, "Rum.slnx")))
            root = Path.GetDirectoryName(root)
                ?? throw new DirectoryNotFoundException("Rum.slnx is not above the tests");
        _all =
        [
            .. from line in File.ReadLines(Path.Combine(root, "docs", "KVS.md"))
                .SkipWhile(static line => line != "## Differences from Redis")
            let cells = line.Split(" | ")
            where cells.Length == 2
            from error in cells[1].StartsWith("Refused", StringComparison.Ordinal)
                ? [""]
                : Quoted(cells[1]).Where(static text => text.StartsWith("ERR ", StringComparison.Ordinal))
            from command in Quoted(cells[0]).DefaultIfEmpty(error == "" ? "(none)" : "*")
            select (
                command == "*" ? error : command,
                new Regex($"^{command.Replace("*", ".*")}( |$)", RegexOptions.IgnoreCase),
                error
            ),
        ];
    }

    /// <summary>The entry that refuses a command altogether, or null. A star stands for any part of a name.</summary>
    public string? EntryFor(CommandDoc doc) =>
        Array.Find(_all, one => one.Error == "" && one.Command.IsMatch(doc.Name)).Entry;

    /// <summary>The entry that allows an error, or null.</summary>
    public string? EntryFor(CommandDoc doc, RespValue reply) =>
        Array
            .Find(_all, one =>
                reply.IsError
                && reply.Text.StartsWith(one.Error, StringComparison.Ordinal)
                && one.Command.IsMatch(doc.Name)
            )
            .Entry;

    private static IEnumerable<string> Quoted(string cell) => cell.Split('`').Where(static (_, i) => i % 2 == 1);
}
