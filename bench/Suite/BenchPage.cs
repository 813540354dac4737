using System.Globalization;
using System.Text.RegularExpressions;

namespace Rum.Bench;

/// <summary>
/// A Markdown page whose tables are generated. The page decides what is measured: the text between a marker and
/// <c>&lt;!-- end --&gt;</c> is replaced (docs/internals/measuring.md lists the markers). A figure that cannot be
/// measured in its marker's layout uses its own first one.
/// </summary>
internal sealed partial class BenchPage(string text, IReadOnlyList<BenchStep> steps)
{
    private const string RowsLayout = "split";

    /// <summary>The figures that the page names and no step measures.</summary>
    public IEnumerable<string> Unknown =>
        Rows(text).Select(static row => row.Name).Concat(ComparedNames).Except(steps.SelectMany(step => step.Names));

    private IEnumerable<string> ComparedNames =>
        from place in Generated().Matches(text)
        where place.Groups["rows"].Success
        from name in new ComparisonTable(place.Groups["marker"].Value).Names
        select name;

    /// <summary>Reads the value of <c>--page</c>, or fails with a usage error.</summary>
    public static BenchPage Read(string file)
    {
        if (!File.Exists(file))
            throw new CommandFailedException(ExitCode.Usage, $"--page: {file} does not exist");
        string content = File.ReadAllText(file);
        var page = new BenchPage(content, BenchCatalog.Steps);
        if (page.Unknown.FirstOrDefault() is { } unknown)
            throw new CommandFailedException(ExitCode.Usage, $"{file} names the unknown figure {unknown}");
        if (!Generated().IsMatch(content))
            throw new CommandFailedException(ExitCode.Usage, $"{file} has no marker followed by <!-- end -->");
        return page;
    }

    /// <summary>The steps for its figures and their baselines, layout by layout, baselines first.</summary>
    public IReadOnlyList<(BenchStep Step, BenchLayout Layout)> Plan()
    {
        HashSet<(BenchStep, BenchLayout)> wanted = [.. ComparedNames.Select(one => Find(one, RowsLayout))];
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

    /// <summary>Writes the page as <see cref="Fill"/> returns it, and its charts into the same directory.</summary>
    public void Write(string file, IReadOnlyList<Figure> figures, string? machine)
    {
        string directory = Path.GetDirectoryName(Path.GetFullPath(file))!;
        void WriteChart(string name, string svg) => File.WriteAllText(Path.Combine(directory, name), svg);
        try
        {
            File.WriteAllText(file, Fill(figures, machine, WriteChart));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Failed, $"--page: {e.Message}");
        }
        Console.Error.WriteLine($"wrote the tables of {file}");
    }

    /// <summary>The page with new tables.</summary>
    /// <param name="figures">What was measured.</param>
    /// <param name="machine">
    /// Where and when. Null for saved figures, which do not record that and may cover a part of the page: the machine
    /// and the tables that have none of them stay as they are.
    /// </param>
    /// <param name="chart">Receives the file name and the SVG of each new chart.</param>
    public string Fill(IReadOnlyList<Figure> figures, string? machine, Action<string, string>? chart = null)
    {
        return Generated().Replace(text, Rewrite);

        string Rewrite(Match place)
        {
            string marker = place.Groups["marker"].Value;
            string? body = marker switch
            {
                "<!-- machine -->" => machine,
                "<!-- programs -->" => Programs(),
                "<!-- links -->" => ProgramComparison.Links(figures),
                _ when place.Groups["rows"].Success => Comparison(new ComparisonTable(marker)),
                _ => Listing(marker),
            };
            return body is null ? place.Value : $"{marker}\n\n{body}\n\n<!-- end -->";
        }

        string? Programs()
        {
            if (ProgramComparison.Markdown(figures) is not { } table)
                return null;
            chart?.Invoke(ProgramComparison.ChartFile, ProgramComparison.Chart(figures)!);
            return table;
        }

        string? Comparison(ComparisonTable table)
        {
            Figure? Named(string name) => Measured(name, RowsLayout, figures);
            if (machine is null && table.Names.All(name => Named(name) is null))
                return null;
            if (table.ChartFile is { } file)
                chart?.Invoke(file, table.Chart(Named));
            return table.Markdown(Named);
        }

        string? Listing(string marker)
        {
            if (machine is null && Rows(marker).All(row => Measured(row.Name, row.Layout, figures) is null))
                return null;
            return "| figure | p50 | p99 | per second | ratio |\n|---|---:|---:|---:|---|\n"
                + string.Join('\n', Rows(marker).Select(row => Line(row.Name, row.Layout, figures)));
        }
    }

    private Figure? Measured(string name, string layout, IReadOnlyList<Figure> figures)
    {
        (BenchStep step, BenchLayout chosen) = Find(name, layout);
        (string, string, int) wanted = (name, chosen.Name(), step.Threads);
        return figures.FirstOrDefault(one => (one.Name, one.Layout, one.Threads) == wanted);
    }

    private string Line(string name, string layout, IReadOnlyList<Figure> figures)
    {
        (BenchStep step, _) = Find(name, layout);
        if (Measured(name, layout, figures) is not { } figure)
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

    [GeneratedRegex(
        @"(?<marker><!-- (?:machine |programs |links |figures [^\n]+? |(?<rows>rows)\s.*?)-->).*?<!-- end -->",
        RegexOptions.Singleline
    )]
    private static partial Regex Generated();
}
