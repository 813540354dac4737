using System.Text.Json;
using Rum.Bench;

namespace Rum.Cluster.Tests.Bench;

/// <summary>The options and reports of <c>rum-bench --only beside-swap</c>.</summary>
public sealed class BesideSwapTests
{
    [Theory]
    [InlineData("beside-swap --variants disk", "choose from local, swap")]
    [InlineData("beside-swap --variants rum,other", "needs --against")]
    [InlineData("beside-swap --variants other-network", "other-network needs --against")]
    [InlineData("beside-swap --variants rum --against nowhere", "among the --variants")]
    [InlineData("beside-swap --against nowhere", "has no bin/rum")]
    [InlineData("kernel.touch --layout split", "cannot be measured with --layout split, only with one")]
    [InlineData("fault --variants rum", "need --only beside-swap")]
    public async Task Options_that_cannot_apply_are_refused(string arguments, string message)
    {
        using RumProcess bench = RumProcess.StartBench(["--only", .. arguments.Split(' ')]);
        Assert.Equal(2, await bench.ExitAsync());
        Assert.Contains(message, bench.Errors);
    }

    [Fact]
    public void Counts_are_read_from_statistics_and_survive_JSON()
    {
        RunCounts counts = RunCounts.Parse(
            "faults_waiting=9 faults=1 pages_prefetched=8 pages_fetched=2 write_backs=3"
        );
        Assert.Equal(
            new RunCounts
            {
                Faults = 1,
                PagesIn = 2,
                PagesOut = 3,
            },
            counts
        );
        Assert.Null(RunCounts.Parse("").Faults);
        string json = JsonSerializer.Serialize(
            Timed("sort.50.rum", 1) with
            {
                Counts = [counts],
            },
            FigureJson.Default.Figure
        );
        Assert.Equal(counts, Assert.Single(FigureReport.Parse(json).Counts!));
    }

    [Fact]
    public void The_mean_speed_says_how_many_programs_it_leaves_out()
    {
        Figure[] figures =
        [
            Timed("sort.50.swap", 8),
            Timed("sort.50.rum", 1),
            Timed("sql.50.swap", 1),
            Timed("sql.50.rum", 2),
            Timed("graph.50.swap", 0) with
            {
                Failure = "killed",
            },
            Timed("graph.50.rum", 3),
        ];
        string text = string.Join('\n', ProgramTables.Lines(figures));
        Assert.Contains("|   graph |   50% | killed | 3.00 s |", text);
        Assert.Contains("against swap, limit 50%: geometric mean 2.00, worst 0.50 (2 of 3 programs", text);
    }

    [Fact]
    public void Another_build_across_the_link_is_compared_with_this_build_across_the_link()
    {
        Figure[] figures = [Timed("sort.50.rum", 1), Timed("sort.50.other-network", 6), Timed("sort.50.network", 4)];
        string mean = Assert.Single(ProgramTables.Lines(figures), static line => line.Contains("against other"));
        Assert.StartsWith("speed of network against other-network, limit 50%: geometric mean 1.50", mean);
    }

    private static Figure Timed(string name, double seconds) =>
        new($"beside-swap.{name}", "free", 1, seconds * 1e6, 0, 0, null, null, 0, 0, 1, false);
}
