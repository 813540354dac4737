using System.Globalization;
using System.Text.RegularExpressions;

namespace Rum.Bench;

/// <summary>
/// A Markdown page whose tables are generated. The page decides what is measured: the text between
/// <c>&lt;!-- figures LAYOUT: NAME ... --&gt;</c> or <c>&lt;!-- machine --&gt;</c> and <c>&lt;!-- end --&gt;</c> is
/// replaced. A figure that cannot be measured in that layout uses its own first one.
/// </summary>
internal sealed partial class BenchPage(string text, IReadOnlyList<BenchStep> steps)
{
    /// <summary>The figures that the page names and no step measures.</summary>
    public IEnumerable<string> Unknown =>
        Rows(text).Select(static row => row.Name).Where(name => !steps.Any(step => step.Names.Contains(name)));

    /// <summary>The steps for its figures and their baselines, layout by layout, baselines first.</summary>
    public IReadOnlyList<(BenchStep Step, BenchLayout Layout)> Plan()
    {
        HashSet<(BenchStep, BenchLayout)> wanted = [];
        foreach ((string name, string layout) in Rows(text))
        {
            (BenchStep step, BenchLayout chosen) = Find(name, layout);
            wanted.Add((step, chosen));
            if (step.Of(name) is { } baseline)
                wanted.Add(Find(baseline, layout));
        }
        return
        [
            .. from layout in BenchLayouts.All
            from step in steps
            where wanted.Contains((step, layout))
            select (step, layout),
        ];
    }

    /// <summary>The page with new tables.</summary>
    public string Fill(IReadOnlyList<Figure> figures, string machine) =>
        Generated()
            .Replace(text, place =>
            {
                string marker = place.Groups["marker"].Value;
                string[] lines = marker.Contains("figures", StringComparison.Ordinal)
                    ?
                    [
                        "| figure | p50 | p99 | per second | ratio |",
                        "|---|---:|---:|---:|---|",
                        .. Rows(marker).Select(row => Line(row.Name, row.Layout, figures)),
                    ]
                    : [machine];
                return $"{marker}\n\n{string.Join('\n', lines)}\n\n<!-- end -->";
            });

    private string Line(string name, string layout, IReadOnlyList<Figure> figures)
    {
        (BenchStep step, BenchLayout chosen) = Find(name, layout);
        if (figures.FirstOrDefault(one => one.Name == name && one.Layout == chosen.Name()) is not { } figure)
            return $"| `{name}` | | | | not measured |";
        if (figure.Failure is not null)
            return $"| `{name}` | | | | {figure.Failure} |";
        figure = BenchRunner.Compared(figure, step, figures);
        string kind =
            figure.Mib is not null ? "size"
            : step.RatioOfRates ? "speed"
            : "time";
        string ratio = figure.Ratio is { } value ? $"{Number(value)} {kind} of `{figure.Of}`" : "";
        string median = figure.Mib is { } mib ? $"{Number(mib)} MiB" : Number(figure.P50Us);
        return $"| `{name}`{(figure.Disturbed ? "\\*" : "")} | {median} | {Number(figure.P99Us)} | "
            + $"{Number(figure.OpsPerSecond)} | {ratio} |";
    }

    private (BenchStep, BenchLayout) Find(string name, string layout)
    {
        BenchStep step = steps.First(step => step.Names.Contains(name));
        return (step, step.Layouts.FirstOrDefault(one => one.Name() == layout, step.Layouts[0]));
    }

    private static string Number(double value) =>
        value <= 0
            ? ""
            : value.ToString(
                value switch
                {
                    < 0.1 => "F3",
                    < 10 => "F2",
                    < 100 => "F1",
                    _ => "N0",
                },
                CultureInfo.InvariantCulture
            );

    private static IEnumerable<(string Name, string Layout)> Rows(string text) =>
        from marker in Figures().Matches(text)
        from name in marker.Groups[2].Value.Split(' ')
        select (name, marker.Groups[1].Value);

    [GeneratedRegex(@"<!-- figures (split|one|free|network): (.+?) -->")]
    private static partial Regex Figures();

    [GeneratedRegex(@"(?<marker><!-- (?:machine|figures [^\n]+?) -->).*?<!-- end -->", RegexOptions.Singleline)]
    private static partial Regex Generated();
}
