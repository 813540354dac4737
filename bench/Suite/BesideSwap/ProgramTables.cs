using System.Globalization;

namespace Rum.Bench;

/// <summary>The figures of <c>beside-swap</c> in Markdown: each run's counts, and the times side by side.</summary>
internal static class ProgramTables
{
    /// <summary>Nothing if there are no such figures.</summary>
    public static IEnumerable<string> Lines(IEnumerable<Figure> figures)
    {
        Row[] rows = RowsOf(figures);
        return rows.Length == 0 ? [] : ["", .. Table(Counts(rows)), "", .. Table(Times(rows)), "", .. Means(rows)];
    }

    /// <summary>Whether a program did not finish with the right output on this build.</summary>
    public static bool AnyFailed(IEnumerable<Figure> figures) =>
        RowsOf(figures)
            .Any(static row => row.Figure.Failure is not null && Variants.Find(row.Variant) is { IsOtherBuild: false });

    private static Row[] RowsOf(IEnumerable<Figure> figures) =>
        [
            .. from figure in figures
            let parts = figure.Name.Split('.')
            where
                parts is [BesideSwapSteps.Group or BesideSwapSteps.UntunedGroup, _, _, _]
                && Variants.All.Contains(parts[3])
            select new Row(parts[1], parts[2] == "fits" ? "none" : $"{parts[2]}%", parts[3], figure),
        ];

    private static string[][] Counts(Row[] rows) =>
        [
            [
                "program",
                "limit",
                "variant",
                "seconds",
                "faults",
                "pages in",
                "pages out",
                "CPU s",
                "waited %",
                "disk read us",
                "write us",
            ],
            .. rows.SelectMany(static row => row.Figure.Counts ?? [], Cells),
        ];

    private static string[] Cells(Row row, RunCounts run) =>
        [
            row.Program,
            row.Limit,
            row.Variant,
            Text(run.Seconds, "F2"),
            Text(run.Faults),
            Text(run.PagesIn),
            Text(run.PagesOut),
            Text(run.MachineCpuSeconds, "F1"),
            Text(run.WaitedPct),
            Text(run.DiskReadUs),
            Text(run.DiskWriteUs),
        ];

    private static string[][] Times(Row[] rows)
    {
        string[] variants = [.. Variants.All.Intersect(rows.Select(static row => row.Variant))];
        List<string[]> lines =
        [
            ["program", "limit", .. variants],
        ];
        foreach (var same in rows.GroupBy(static row => (row.Program, row.Limit)))
            lines.Add([
                same.Key.Program,
                same.Key.Limit,
                .. variants.Select(variant => Time(same.FirstOrDefault(row => row.Variant == variant))),
            ]);
        return [.. lines];

        static string Time(Row? row) =>
            row is null ? "" : row.Figure.Failure ?? $"{Text(row.Figure.P50Us / 1e6, "F2")} s";
    }

    private static IEnumerable<string> Means(Row[] rows) =>
        from rum in rows
        join other in rows on (rum.Program, rum.Limit) equals (other.Program, other.Limit)
        where other.Variant != Variants.Rum
        where rum.Variant == (Variants.Find(other.Variant)?.ComparedWith ?? Variants.Rum)
        group other.Figure.P50Us / rum.Figure.P50Us by (
            rum.Figure.Name.Split('.')[0],
            rum.Limit,
            Own: rum.Variant,
            other.Variant
        ) into all
        // A figure that failed has no time.
        let speeds = all.Where(double.IsNormal).ToArray()
        where speeds.Length > 0
        select $"speed of {all.Key.Own} against {all.Key.Variant}, limit {all.Key.Limit}: geometric mean "
            + $"{Text(Math.Exp(speeds.Average(Math.Log)), "F2")}, worst {Text(speeds.Min(), "F2")} "
            + $"({speeds.Length} of {all.Count()} programs finished on both)";

    private static IEnumerable<string> Table(string[][] lines)
    {
        int[] widths = [.. lines[0].Select((_, column) => lines.Max(line => line[column].Length))];
        string[][] ruled = [lines[0], [.. widths.Select(static width => ":".PadLeft(width, '-'))], .. lines[1..]];
        return ruled.Select(line => $"| {string.Join(" | ", line.Select((cell, i) => cell.PadLeft(widths[i])))} |");
    }

    private static string Text(double? number, string format = "N0") =>
        number?.ToString(format, CultureInfo.InvariantCulture) ?? "";

    private sealed record Row(string Program, string Limit, string Variant, Figure Figure);
}
