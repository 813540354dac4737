using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

/// <summary>Everything that names RUM's version agrees with Directory.Build.props.</summary>
public sealed class VersionTests
{
    private static readonly string s_version = Regex
        .Match(Read("Directory.Build.props"), "<Version>(.+)</Version>")
        .Groups[1]
        .Value;

    [Fact]
    public async Task TheCommandPrintsVersionAndCommit()
    {
        (int exit, string output, string errors) = await RumProcess.RunAsync("--version");
        Assert.True(exit == 0, errors);
        // A source archive has no commit.
        string commit = Path.Exists(Path.Combine(Repository.Root, ".git")) ? @"\+[0-9a-f]{40}" : "";
        Assert.Matches($"^{Regex.Escape(s_version)}{commit}$", output.Trim());
    }

    [Theory]
    [InlineData("k8s", "*.yaml")]
    [InlineData("docs", "*.md")]
    public void ImagesAndPackagesAreNamedWithIt(string folder, string pattern) =>
        Assert.Equal(
            [s_version],
            Directory
                .GetFiles(Path.Combine(Repository.Root, folder), pattern, SearchOption.AllDirectories)
                .SelectMany(static file => Regex.Matches(File.ReadAllText(file), @"rum[-_:](\d+\.\d+\.\d+)"))
                .Select(static match => match.Groups[1].Value)
                .Distinct()
        );

    [Fact]
    public void TheChartHasIt() =>
        Assert.Contains($"\nversion: {s_version}\nappVersion: {s_version}\n", Read("k8s/chart/Chart.yaml"));

    [Fact]
    public void TheChangelogBeginsWithIt() =>
        Assert.Equal(s_version, Regex.Match(Read("CHANGELOG.md"), @"\n## ([\d.]+)").Groups[1].Value);

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));
}
