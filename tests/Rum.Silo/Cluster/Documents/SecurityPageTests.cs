using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

/// <summary>docs/operating/security.md claims nothing without a test.</summary>
public sealed class SecurityPageTests
{
    [Fact]
    public void Each_row_of_who_can_do_what_names_tests_that_exist()
    {
        string sources = string.Concat(
            Directory
                .EnumerateFiles(Path.Combine(Repository.Root, "tests"), "*.cs", SearchOption.AllDirectories)
                .Select(File.ReadAllText)
        );
        string[] rows =
        [
            .. File.ReadLines(Path.Combine(Repository.Root, "docs", "operating/security.md"))
                .SkipWhile(static line => !line.StartsWith("| Who |", StringComparison.Ordinal))
                .TakeWhile(static line => line.StartsWith('|'))
                .Skip(2),
        ];
        Assert.NotEmpty(rows);
        foreach (string row in rows)
        {
            MatchCollection tests = Regex.Matches(row.Split('|')[3], @"`(\w+)`");
            Assert.NotEmpty(tests);
            Assert.All(tests, test => Assert.Matches($@"(public|internal) [\w ]+ {test.Groups[1].Value}\(", sources));
        }
    }
}
