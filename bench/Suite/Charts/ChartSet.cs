using System.Text.Json;

namespace Rum.Bench.Charts;

/// <summary>The charts that can be drawn of what was measured, and the figures themselves beside them.</summary>
internal static class ChartSet
{
    private static readonly string[] Layouts = ["split", "one", "free"];

    /// <summary>Writes figures.jsonl and the charts into a directory; returns their paths.</summary>
    public static IReadOnlyList<string> Write(string directory, IReadOnlyList<Figure> figures)
    {
        Directory.CreateDirectory(directory);
        var written = new List<string>();
        void Put(string name, string? text)
        {
            if (text is null)
                return;
            string path = Path.Combine(directory, name);
            File.WriteAllText(path, text);
            written.Add(path);
        }
        Put(
            "figures.jsonl",
            string.Concat(figures.Select(figure => JsonSerializer.Serialize(figure, FigureJson.Default.Figure) + "\n"))
        );
        Put("latency.svg", Latency(figures));
        Put("throughput.svg", Throughput(figures));
        Put(ProgramComparison.ChartFile, ProgramComparison.Chart(figures));
        return written;
    }

    /// <summary>p50 and p99 of everything that is one operation at a time; null when there is nothing.</summary>
    public static string? Latency(IReadOnlyList<Figure> figures) =>
        Bars(
            figures,
            figure => figure.P50Us >= 0.3 && !IsScan(figure),
            figure => (figure.P50Us, figure.P99Us),
            "Latency",
            "median, and the 99th percentile as the thin line; a 4 KiB page each",
            "microseconds (logarithmic)"
        );

    /// <summary>Operations a second of what moves pages; null when there is nothing.</summary>
    public static string? Throughput(IReadOnlyList<Figure> figures) =>
        Bars(
            figures,
            figure =>
                figure.OpsPerSecond > 0
                && !figure.Name.StartsWith("heap.", StringComparison.Ordinal)
                && !figure.Name.StartsWith("malloc.", StringComparison.Ordinal)
                && !figure.Name.StartsWith("alloc.", StringComparison.Ordinal),
            figure => (figure.OpsPerSecond, 0),
            "Throughput",
            "pages (faults, scans, copies, values of 4 KiB) per second, one thread",
            "per second (logarithmic)"
        );

    private static bool IsScan(Figure figure) =>
        figure.Name.Contains("scan", StringComparison.Ordinal) || figure.Name == "memcpy";

    private static string? Bars(
        IReadOnlyList<Figure> figures,
        Func<Figure, bool> show,
        Func<Figure, (double Value, double Whisker)> values,
        string title,
        string subtitle,
        string axis
    )
    {
        List<Figure> shown =
        [
            .. figures.Where(figure =>
                figure.Threads == 1 && !figure.Name.StartsWith("idle.", StringComparison.Ordinal) && show(figure)
            ),
        ];
        if (shown.Count == 0)
            return null;
        // Figures in the order in which they are measured, layouts of one figure beside each other.
        List<string> order = [.. BenchCatalog.Steps.SelectMany(step => step.Names).Distinct()];
        List<Bar> bars =
        [
            .. shown
                .OrderBy(figure => order.IndexOf(figure.Name))
                .ThenBy(figure => Array.IndexOf(Layouts, figure.Layout))
                .Select(figure => new Bar(figure.Name, figure.Layout, values(figure).Value, values(figure).Whisker)),
        ];
        return BarChart.Draw(title, subtitle, axis, bars, Layouts);
    }
}
