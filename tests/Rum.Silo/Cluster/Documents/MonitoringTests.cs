using System.Text.RegularExpressions;

namespace Rum.Cluster.Tests.Documents;

/// <summary>
/// Alert rules and dashboard know the metrics that there are, and each alert has its words in the manual.
/// </summary>
public sealed class MonitoringTests
{
    [Theory]
    [InlineData("rules.yaml")]
    [InlineData("rules-test.yaml")]
    [InlineData("dashboard.json")]
    public void MetricsAreThoseOfTheTable(string file)
    {
        // That table is compared with what the programs really tell.
        string[] known =
        [
            .. Regex
                .Matches(Read("docs/reference/metrics.md"), @"^\| `(rum_\w+)`", RegexOptions.Multiline)
                .Select(static row => row.Groups[1].Value),
        ];
        string[] used =
        [
            .. Regex
                .Matches(Read($"k8s/monitoring/{file}"), @"\brum_[a-z0-9_]+(?=[^.a-z0-9_])")
                .Select(static name => name.Value)
                .Distinct(),
        ];
        Assert.NotEmpty(used);
        Assert.Empty(used.Except([.. known, "rum_cluster_"]));
    }

    [Fact]
    public void EachAlertHasItsWords()
    {
        string rules = Read("k8s/monitoring/rules.yaml");
        string[] alerts = [.. Regex.Matches(rules, @"- alert: (\w+)").Select(static alert => alert.Groups[1].Value)];
        Assert.Equal(
            alerts,
            Regex
                .Matches(Read("docs/operating/alerts.md"), @"^### (\w+)$", RegexOptions.Multiline)
                .Select(static heading => heading.Groups[1].Value)
        );
        Assert.Equal(
            alerts.Select(static alert => alert.ToLowerInvariant()),
            Regex
                .Matches(rules, @"runbook: docs/operating/alerts\.md#(\w+)")
                .Select(static link => link.Groups[1].Value)
        );
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(Repository.Root, file));
}
