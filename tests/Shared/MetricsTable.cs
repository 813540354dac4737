using System.Text.RegularExpressions;

namespace Rum.Tests;

/// <summary>Compares what a program tells Prometheus with the table of docs/reference/metrics.md.</summary>
internal static partial class MetricsTable
{
    /// <summary>
    /// The whole text is of the format, and each family that begins with the prefix stands in the document as it is
    /// told here.
    /// </summary>
    public static void Check(string text, string prefix)
    {
        string[] lines = text.TrimEnd('\n').Split('\n');
        Assert.All(lines, static line => Assert.Matches(Line(), line));
        Assert.Equal(lines.Length, lines.Distinct().Count());

        string start = $"| `{prefix}";
        string[] told =
        [
            .. Family()
                .Matches(text)
                .Select(static family =>
                    $"| `{family.Groups[1].Value}` | {family.Groups[3].Value} | {family.Groups[2].Value} |"
                )
                .Where(row => row.StartsWith(start, StringComparison.Ordinal)),
        ];
        // DPDK's are there only where that is.
        IEnumerable<string> documented = File.ReadLines(Document())
            .Where(row =>
                row.StartsWith(start, StringComparison.Ordinal) && !row.Contains("(DPDK)", StringComparison.Ordinal)
            );
        Assert.NotEmpty(told);
        Assert.Equal(documented, told);
    }

    private static string Document() => Path.Combine(Repository.Root, "docs", "reference/metrics.md");

    [GeneratedRegex(
        """^(# (HELP [a-z][a-z0-9_]* [^\\]+|TYPE [a-z][a-z0-9_]* (counter|gauge))|[a-z][a-z0-9_]*(\{(,?[a-z]+="([^"\\]|\\["\\n])+")+\})? [0-9.E-]+)$"""
    )]
    private static partial Regex Line();

    [GeneratedRegex(@"# HELP (\S+) (.*)\n# TYPE \S+ (\S+)")]
    private static partial Regex Family();
}
