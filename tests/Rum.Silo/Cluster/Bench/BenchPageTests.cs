using Rum.Bench;

namespace Rum.Cluster.Tests.Bench;

public sealed class BenchPageTests
{
    private const string Page = """
        Before.
        <!-- machine -->
        an older machine
        <!-- end -->
        <!-- figures split: fault.read.udp scan.shm -->
        | an older table |
        <!-- end -->
        After.
        """;

    [Fact]
    public void TheManualNamesOnlyFiguresThatAreMeasured()
    {
        var page = new BenchPage(
            File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference/benchmarks.md")),
            BenchCatalog.Steps
        );
        Assert.Equal([], page.Unknown);
        Assert.NotEmpty(page.Plan());
        Assert.Equal(["scan.smh"], new BenchPage(Page.Replace("shm", "smh"), BenchCatalog.Steps).Unknown);
    }

    [Fact]
    public void OnlyItsFiguresAndTheirBaselinesAreMeasured() =>
        Assert.Equal(
            ["kernel.touch one", "floor.pager one", "fault.read.udp split", "scan.shm split"],
            new BenchPage(Page, BenchCatalog.Steps)
                .Plan()
                .Select(static one => $"{one.Step.Names[0]} {one.Layout.Name()}")
        );

    [Fact]
    public void TablesAreReplacedAndTheRestStays()
    {
        Figure[] figures =
        [
            new("floor.pager", "one", 1, 10, 20, 100_000, null, null, 0, 0, 1, false),
            new("fault.read.udp", "split", 1, 25, 50, 40_000, null, null, 0, 0, 1, true),
        ];
        string filled = new BenchPage(Page, BenchCatalog.Steps).Fill(figures, "this machine");
        Assert.Equal(
            """
            Before.
            <!-- machine -->

            this machine

            <!-- end -->
            <!-- figures split: fault.read.udp scan.shm -->

            | figure | p50 | p99 | per second | ratio |
            |---|---:|---:|---:|---|
            | `fault.read.udp`\* | 25.0 | 50.0 | 40,000 | 2.50 time of `floor.pager` |
            | `scan.shm` | | | | not measured |

            <!-- end -->
            After.
            """,
            filled
        );
        Assert.Equal(filled, new BenchPage(filled, BenchCatalog.Steps).Fill(figures, "this machine"));
    }
}
