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

    /// <summary>The link to the chart, and the table; null if no program was measured.</summary>
    public static string? Markdown(IReadOnlyList<Figure> figures)
    {
        Result[] results = Results(figures);
        if (results.Length == 0)
            return null;
        List<string> lines =
        [
            $"![{Title}]({ChartFile})",
            "",
            $"| program | {string.Join(" | ", Columns.Select(column => column.Label))} |",
            "|---|---:|---:|---:|---:|",
        ];
        foreach ((_, string program) in Programs)
            lines.Add($"| {program} | {string.Join(" | ", Columns.Select(column => Cell(program, column.Variant)))} |");
        return $"{string.Join('\n', lines)}\n\nRuns of each program: {results.Min(one => one.Figure.Runs)}.";

        string Cell(string label, string variant) =>
            Array.Find(results, one => one.Bar.Label == label && one.Variant == variant) is { } result
                ? result.Bar.Text + (result.Figure.Disturbed ? "\\*" : "")
                : "not measured";
    }

    /// <summary>RUM across the link if that was measured, else on loopback; null if no program was measured.</summary>
    public static string? Chart(IReadOnlyList<Figure> figures)
    {
        Result[] results = Results(figures);
        bool isLinked = results.Any(one => one.Variant == Variants.Network);
        Bar[] bars = [.. results.Where(one => !isLinked || one.Variant != Variants.Rum).Select(one => one.Bar)];
        string[] series = [.. bars.Select(bar => bar.Series).Distinct()];
        return bars.Length == 0 ? null : BarChart.Draw(Title, "shorter is better", axis: null, bars, series);
    }

    private static Result[] Results(IReadOnlyList<Figure> figures) =>
        [
            .. from program in Programs
            from column in Columns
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
        double medianUs = Sample.Median(finished.Select(run => run.Seconds)) * 1e6;
        string text = $"{FigureUnit.Time(medianUs)}; {why} in {figure.Runs - finished.Length} of {figure.Runs} runs";
        return bar with { Value = medianUs, Text = text };
    }

    private sealed record Result(string Variant, Figure Figure, Bar Bar);
}
