using System.Text.RegularExpressions;
using Rum.Bench.Charts;

namespace Rum.Bench;

/// <summary>
/// A page's <c>rows</c> marker: figures in words, each beside its baseline (docs/internals/measuring.md).
/// </summary>
internal sealed partial class ComparisonTable
{
    private static readonly string[] Series = ["RUM", "baseline"];

    private readonly Row[] _rows;
    private readonly string _title;

    /// <summary>Parses the marker, or fails with a usage error that quotes the wrong line.</summary>
    public ComparisonTable(string marker)
    {
        string[] lines = marker.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        Match head = Head().Match(lines[0]);
        if (!head.Success || lines.Length < 3 || lines[^1] != "-->")
            throw Malformed(lines[0], "<!-- rows [FILE.svg: TITLE], then a line for each row, then a line with -->");
        ChartFile = head.Groups[1].Success ? head.Groups[1].Value : null;
        _title = head.Groups[2].Value;
        _rows = [.. lines[1..^1].Select(ParseRow)];
    }

    /// <summary>The chart's name in the page's directory; null for no chart.</summary>
    public string? ChartFile { get; }

    /// <summary>The names of its figures and baselines.</summary>
    public IEnumerable<string> Names => _rows.SelectMany(row => new[] { row.Name, row.Baseline }).OfType<string>();

    /// <summary>The link to the chart, and the table.</summary>
    public string Markdown(Func<string, Figure?> find)
    {
        List<string> lines = ["| case | RUM | baseline | the baseline is |", "|---|---:|---:|---|"];
        foreach (Row row in _rows)
        {
            string baseline = row.Baseline is null ? "" : Cell(row.Unit, find(row.Baseline));
            lines.Add($"| {row.Label} | {Cell(row.Unit, find(row.Name))} | {baseline} | {row.BaselineLabel} |");
        }
        return (ChartFile is null ? "" : $"![{_title}]({ChartFile})\n\n") + string.Join('\n', lines);
    }

    /// <summary>The rows in the first one's unit, since others cannot share its scale.</summary>
    public string Chart(Func<string, Figure?> find)
    {
        FigureUnit unit = _rows[0].Unit;
        List<Bar> bars = [];
        foreach (Row row in _rows.Where(one => one.Unit == unit))
        {
            bars.Add(ToBar(row.Label, Series[0], find(row.Name), ""));
            if (row.Baseline is not null)
                bars.Add(ToBar(row.Label, Series[1], find(row.Baseline), $": {row.BaselineLabel}"));
        }
        return BarChart.Draw(_title, $"{(unit.MoreIsBetter ? "longer" : "shorter")} is better", null, bars, Series);

        Bar ToBar(string label, string series, Figure? figure, string suffix) =>
            new(label, series, figure is null ? 0 : unit.Value(figure), 0) { Text = Describe(unit, figure) + suffix };
    }

    private static string Cell(FigureUnit unit, Figure? figure) =>
        Describe(unit, figure) + (figure is { Disturbed: true } ? "\\*" : "");

    private static string Describe(FigureUnit unit, Figure? figure)
    {
        double value = figure is null ? 0 : unit.Value(figure);
        return figure?.Failure ?? (value > 0 ? unit.Format(value) : "not measured");
    }

    private static Row ParseRow(string line)
    {
        string[] cells = line.Split('|', StringSplitOptions.TrimEntries);
        if (cells.Length is not (3 or 5))
            throw Malformed(line, "LABEL | FIGURE | UNIT [| BASELINE | LABEL]");
        if (!FigureUnit.All.TryGetValue(cells[2], out FigureUnit? unit))
            throw Malformed(line, $"one of the units {string.Join(", ", FigureUnit.All.Keys)}");
        return new Row(cells[0], cells[1], unit, cells.ElementAtOrDefault(3), cells.ElementAtOrDefault(4));
    }

    private static CommandFailedException Malformed(string line, string expected) =>
        new(ExitCode.Usage, $"--page: \"{line}\": expected {expected}");

    [GeneratedRegex(@"^<!-- rows(?: ([\w-]+\.svg): (.+))?$")]
    private static partial Regex Head();

    private sealed record Row(string Label, string Name, FigureUnit Unit, string? Baseline, string? BaselineLabel);
}
