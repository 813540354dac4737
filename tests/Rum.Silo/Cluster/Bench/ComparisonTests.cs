using System.Xml.Linq;
using Rum.Bench;

namespace Rum.Cluster.Tests.Bench;

public sealed class ComparisonTests
{
    private const string Page = """
        <!-- machine -->
        an older machine
        <!-- end -->
        <!-- programs -->
        older programs
        <!-- end -->
        <!-- rows scans.svg: Scans
        A scan | scan.shm | pages | memcpy | A copy
        A fault | fault.read.udp | time
        -->
        older rows
        <!-- end -->
        """;

    private readonly Dictionary<string, string> _charts = [];

    [Theory]
    [InlineData(0.018, "18.0 ns")]
    [InlineData(32.04, "32.0 µs")]
    [InlineData(999.7, "1.00 ms")]
    [InlineData(58_315_213.0, "58.3 s")]
    public void TimesHaveNaturalUnits(double us, string expected) => Assert.Equal(expected, FigureUnit.Time(us));

    [Fact]
    public void RowsAndTheirBaselinesAreMeasuredButNotThePrograms() =>
        Assert.Equal(
            ["kernel.touch", "fault.read.udp", "scan.shm"],
            new BenchPage(Page, BenchCatalog.Steps).Plan().Select(static one => one.Step.Names[0])
        );

    [Fact]
    public void ARowShowsItsBaseline()
    {
        Figure[] figures =
        [
            new("scan.shm", "split", 1, 0, 0, 316_000, null, null, 0, 0, 3, true),
            new("memcpy", "one", 1, 0, 0, 1_280_000, null, null, 0, 0, 3, false),
            new("fault.read.udp", "split", 4, 25, 50, 40_000, null, null, 0, 0, 3, false),
        ];
        string filled = Fill(Page, figures);
        Assert.Contains(@"| A scan | 1,230 MiB/s\* | 5,000 MiB/s | A copy |", filled);
        Assert.Contains("| A fault | not measured |", filled);
        Assert.Contains("![Scans](scans.svg)", filled);
        Assert.Contains("older programs", filled);
        Assert.Contains("5,000 MiB/s: A copy", Assert.Single(_charts).Value);
        Assert.Equal(filled, Fill(filled, figures));
    }

    [Fact]
    public void SavedFiguresLeaveTheRestOfThePage()
    {
        string filled = Fill(Page, Sort("network", 4));
        Assert.Contains("an older machine", filled);
        Assert.Contains("older rows", filled);
        Assert.DoesNotContain("older programs", filled);
        Assert.Equal("programs.svg", Assert.Single(_charts).Key);
    }

    [Fact]
    public void FiguresOfTheLinksLeaveTheComparisonWithSwap()
    {
        string filled = Fill($"{Page}\n<!-- links -->\n<!-- end -->", Sort("network", 4), Sort("network-1g", 6));
        Assert.Contains("older programs", filled);
        Assert.Contains("| 4.00 s | not measured | 6.00 s |", filled);
    }

    [Fact]
    public void AKilledProgramHasALabelAndNoBar()
    {
        Figure killed = Sort("swap", 0);
        killed.Failure = "killed: out of memory";
        string filled = Fill(Page, Sort("local", 2), killed, Sort("rum", 3), Sort("network", 4));
        Assert.Contains("| 4.00 s | 3.00 s | killed | 2.00 s |", filled);
        XElement[] parts = [.. XElement.Parse(_charts["programs.svg"]).Elements()];
        Assert.Contains(parts, part => part.Value == "killed");
        Assert.DoesNotContain(parts, part => part.Value == "3.00 s");
        // Only the legend's square.
        Assert.Single(parts, part => part.Attribute("class")?.Value == "s1 bar");
    }

    [Fact]
    public void AFailureDoesNotHideTheRunsThatFinished()
    {
        Figure swap = Sort("swap", 0);
        swap.Failure = "killed: out of memory";
        swap.Counts = [new() { Seconds = 8 }, new() { Seconds = 10 }];
        Assert.Contains("| 9.00 s; killed in 1 of 3 runs |", Fill(Page, swap));
    }

    [Theory]
    [InlineData("| pages", "| miles")]
    [InlineData(" | A copy", "")]
    [InlineData("scans.svg", "../scans.svg")]
    public void AMalformedMarkerIsRefused(string right, string wrong) =>
        Assert.StartsWith("--page: ", Assert.ThrowsAny<Exception>(() => Fill(Page.Replace(right, wrong))).Message);

    [Fact]
    public void AnUnknownBaselineIsReported() =>
        Assert.Equal(["memcopy"], new BenchPage(Page.Replace("memcpy", "memcopy"), BenchCatalog.Steps).Unknown);

    private static Figure Sort(string variant, double seconds) =>
        new($"beside-swap.sort.50.{variant}", "free", 1, seconds * 1e6, 0, 0, null, null, 0, 0, 3, false);

    private string Fill(string page, params Figure[] figures) =>
        new BenchPage(page, BenchCatalog.Steps).Fill(figures, null, (name, svg) => _charts[name] = svg);
}
