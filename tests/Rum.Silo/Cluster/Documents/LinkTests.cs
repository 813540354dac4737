using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

/// <summary>Links between documents lead to a file that is there, and to a heading that it has.</summary>
public sealed partial class LinkTests
{
    [Fact]
    public void LinksLeadSomewhere()
    {
        string[] documents =
        [
            .. Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories),
            .. Directory.GetFiles(Repository.Root, "*.md"),
        ];
        var wrong = new List<string>();
        foreach (string document in documents)
        {
            foreach (Match link in Link().Matches(Code().Replace(File.ReadAllText(document), "")))
            {
                string target = link.Groups[1].Value,
                    heading = link.Groups[2].Value;
                if (target.Contains(':'))
                    continue;
                string file =
                    target.Length == 0
                        ? document
                        : Path.GetFullPath(Path.Combine(Path.GetDirectoryName(document)!, target));
                if (!Path.Exists(file) || (heading.Length > 0 && !HeadingsOf(file).Contains(heading)))
                    wrong.Add(
                        $"{Path.GetRelativePath(Repository.Root, document)}: "
                            + $"{target}{(heading.Length > 0 ? "#" : "")}{heading}"
                    );
            }
        }
        Assert.Empty(wrong);
    }

    [Fact]
    public void TheManualNamesEveryPage()
    {
        string manual = File.ReadAllText(Path.Combine(Repository.Root, "docs", "README.md"));
        string[] named = [.. Link().Matches(manual).Select(static link => link.Groups[1].Value).Distinct()];
        Assert.Empty(
            Directory
                .GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
                .Select(static page => Path.GetRelativePath(Path.Combine(Repository.Root, "docs"), page))
                .Except([.. named, "README.md"])
        );
    }

    [Fact]
    public void TestsThatAreNamedAreThere()
    {
        IEnumerable<string> named = Directory
            .GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .SelectMany(static page =>
                Test().Matches(File.ReadAllText(page)).Select(static name => $"{name.Value}.cs")
            );
        Assert.NotEmpty(named);
        Assert.Empty(
            named.Except(
                Directory
                    .GetFiles(Path.Combine(Repository.Root, "tests"), "*Tests.cs", SearchOption.AllDirectories)
                    .Select(Path.GetFileName)
            )
        );
    }

    /// <summary>As GitHub names them: lower case, without punctuation, blanks as dashes.</summary>
    private static IEnumerable<string> HeadingsOf(string file) =>
        Heading()
            .Matches(Code().Replace(File.ReadAllText(file), ""))
            .Select(static heading =>
                Punctuation().Replace(heading.Groups[1].Value.Trim().ToLowerInvariant(), "").Replace(' ', '-')
            );

    [GeneratedRegex(@"\]\(([^)#\s]*)#?([^)\s]*)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<=`)[A-Z]\w+Tests\b")]
    private static partial Regex Test();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Code();
}
