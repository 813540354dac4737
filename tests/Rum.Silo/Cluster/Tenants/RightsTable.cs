using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Tenants;

/// <summary>The tables of docs/reference/rights.md.</summary>
internal static partial class RightsTable
{
    /// <summary>For each name in a section's first columns, the values of its other columns.</summary>
    public static Dictionary<string, string[]> Read(string section, int nameColumns = 1)
    {
        IEnumerable<string[]> rows = File.ReadLines(Path.Combine(Repository.Root, "docs/reference/rights.md"))
            .SkipWhile(line => line != $"## {section}")
            .Skip(1)
            .TakeWhile(static line => !line.StartsWith("## ", StringComparison.Ordinal))
            .Where(static line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1]);
        return rows.SelectMany(
                cells => Code().Matches(string.Concat(cells[..nameColumns])),
                (cells, name) => (name.Groups[1].Value, cells[nameColumns..])
            )
            .ToDictionary();
    }

    /// <summary>What a pattern's group matches in some of the repository's files.</summary>
    public static string[] Find(string folder, string files, string pattern) =>
        [
            .. from file in Directory.GetFiles(Path.Combine(Repository.Root, folder), files)
            from match in Regex.Matches(File.ReadAllText(file), pattern, RegexOptions.Multiline)
            select match.Groups[1].Value,
        ];

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
