using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The manual can be searched with the terms and messages that its readers know.</summary>
public sealed class ManualTests
{
    private static readonly string s_folder = Path.Combine(Repository.Root, "docs");

    [Theory]
    [InlineData("consensus", "operating/council.md")]
    [InlineData("quorum", "operating/council.md")]
    [InlineData("replication", "reference/guarantees.md")]
    [InlineData("failover", "operating/cluster.md")]
    [InlineData("NIC", "operating/dpdk.md")]
    [InlineData("backup", "operating/snapshots.md")]
    [InlineData("encryption", "operating/security.md")]
    [InlineData("upgrade", "operating/cluster.md")]
    [InlineData("swap", "../README.md")]
    public void ATermLeadsFromTheContentsToItsPage(string term, string page)
    {
        var word = new Regex($@"(?<!/)\b{term}", RegexOptions.IgnoreCase);
        string entry = Assert.Single(File.ReadLines(Path.Combine(s_folder, "README.md")).Skip(4), word.IsMatch);
        Assert.Contains($"]({page})", entry);
        Assert.Matches(word, File.ReadAllText(Path.Combine(s_folder, page)));
    }

    [Fact]
    public void TroubleshootingQuotesMessagesThatExist()
    {
        // Long literals are broken over several lines.
        string sources = Regex.Replace(
            string.Concat(
                from folder in Directory.GetDirectories(Repository.Root, "Rum.*").Append($"{Repository.Root}/apps")
                from file in Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)
                select File.ReadAllText(file)
            ),
            @"""\s*\+\s*\$?""",
            ""
        );
        string[] quoted =
        [
            .. from row in File.ReadLines(Path.Combine(s_folder, "operating/troubleshooting.md"))
            where row.StartsWith("| ")
            from message in Regex.Matches(row.Split('|')[1], "`([^`]+)`")
            from part in message.Groups[1].Value.Split("...", StringSplitOptions.TrimEntries)
            select part,
        ];
        Assert.True(quoted.Length > 20, $"only {quoted.Length} messages were found");
        Assert.Equal([], quoted.Where(part => !sources.Contains(part)));
    }
}
