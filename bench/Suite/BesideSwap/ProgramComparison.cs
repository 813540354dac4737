using Rum.Bench.Charts;

namespace Rum.Bench;

/// <summary>The programs' times at half of their memory, as the manual shows them.</summary>
internal static class ProgramComparison
{
    public const string ChartFile = "programs.svg";

    private const string Title = "Run time of unmodified programs with half of their memory";

    private static readonly (string Name, string Label)[] Programs =
    [
        ("graph", "Graph algorithm"),
        ("dataframe", "Dataframe job (pandas)"),
        ("sql", "SQL database (SQLite)"),
        ("sort", "Sorting text (GNU sort)"),
        ("compiler", "Compiler (g++)"),
        ("jvm", "JVM job"),
        ("threads", "Job with eight threads"),
    ];

    private static readonly (string Variant, string Label)[] Columns =
    [
        (Variants.Network, "RUM, virtual link, MTU 1,500"),
        (Variants.Rum, "RUM, loopback"),
        (Variants.Swap, "swap on disk"),
        (Variants.Local, "all memory local"),
    ];

    private static readonly (string Variant, string Label)[] LinkColumns =
    [
        (Variants.Network, "UDP, no limit"),
        (Variants.TenGigabit, "10 Gbit/s"),
        (Variants.Gigabit, "1 Gbit/s"),
        (Variants.Far, "100 µs more"),
        (Variants.User, "ordinary user"),
        (Variants.Dpdk, "DPDK"),
    ];

    /// <summary>The chart's link and the table; null if no program was measured, or only for the links.</summary>
    public static string? Markdown(IReadOnlyList<Figure> figures)
    {
        bool hasLinks = HasLinks(figures);
        return Results(figures, Columns).Any(one => one.Variant != Variants.Network || !hasLinks)
            ? $"![{Title}]({ChartFile})\n\n{Table(figures, Columns)}"
            : null;
    }

    /// <summary>The table of the other links; null if no program was measured on any.</summary>
    public static string? Links(IReadOnlyList<Figure> figures) =>
        HasLinks(figures) ? Table(figures, LinkColumns) : null;

    private static bool HasLinks(IReadOnlyList<Figure> figures) => Results(figures, LinkColumns[1..]).Length > 0;

    private static string Table(IReadOnlyList<Figure> figures, (string Variant, string Label)[] columns)
    {
        Result[] results = Results(figures, columns);
        List<string> lines =
        [
            $"| program | {string.Join(" | ", columns.Select(column => column.Label))} |",
            $"|---|{string.Concat(columns.Select(static _ => "---:|"))}",
        ];
        foreach ((_, string program) in Programs)
            lines.Add($"| {program} | {string.Join(" | ", columns.Select(column => Cell(program, column.Variant)))} |");
        return $"{string.Join('\n', lines)}\n\nRuns of each program: {results.Min(one => one.Figure.Runs)}.";

        string Cell(string label, string variant) =>
            Array.Find(results, one => one.Bar.Label == label && one.Variant == variant) is { } result
                ? result.Bar.Text + (result.Figure.Disturbed ? "\\*" : "")
                : "not measured";
    }

    /// <summary>RUM across the link if that was measured, else on loopback; null if no program was measured.</summary>
    public static string? Chart(IReadOnlyList<Figure> figures)
    {
        Result[] results = Results(figures, Columns);
        bool isLinked = results.Any(one => one.Variant == Variants.Network);
        Bar[] bars = [.. results.Where(one => !isLinked || one.Variant != Variants.Rum).Select(one => one.Bar)];
        string[] series = [.. bars.Select(bar => bar.Series).Distinct()];
        return bars.Length == 0 ? null : BarChart.Draw(Title, "shorter is better", axis: null, bars, series);
    }

    private static Result[] Results(IReadOnlyList<Figure> figures, (string Variant, string Label)[] columns) =>
        [
            .. from program in Programs
            from column in columns
            from figure in figures
            where figure.Name == $"{BesideSwapSteps.Group}.{program.Name}.50.{column.Variant}"
            select new Result(column.Variant, figure, ToBar(program.Label, column.Label, figure)),
        ];

    private static Bar ToBar(string program, string series, Figure figure)
    {
        var bar = new Bar(program, series, figure.P50Us, 0);
        if (figure.Failure is not { } failure)
            return bar with { Text = FigureUnit.Time(figure.P50Us) };
        string why = failure == "killed: out of memory" ? "killed" : failure;
        if (figure.Counts is not { Length: > 0 } finished)
            return bar with { Text = why };
        // One failure must not hide how fast the other runs were.
        double medianUs = Median.Of(finished.Select(run => run.Seconds)) * 1e6;
        string text = $"{FigureUnit.Time(medianUs)}; {why} in {figure.Runs - finished.Length} of {figure.Runs} runs";
        return bar with { Value = medianUs, Text = text };
    }

    private sealed record Result(string Variant, Figure Figure, Bar Bar);
}
