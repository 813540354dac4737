namespace Rum.Bench.Charts;

/// <summary>A bar of <see cref="BarChart"/>.</summary>
/// <param name="Label">What stands left of it.</param>
/// <param name="Series">Its colour and its entry in the legend.</param>
/// <param name="Value">Its length.</param>
/// <param name="Whisker">A second value, marked by a thin line from the bar's end; 0 for none.</param>
internal readonly record struct Bar(string Label, string Series, double Value, double Whisker)
{
    /// <summary>Printed instead of the value, even if there is none.</summary>
    public string? Text { get; init; }
}

/// <summary>Horizontal bars, grouped by label, a colour per series.</summary>
internal static class BarChart
{
    private const int Width = 900,
        Left = 210,
        Right = 110,
        RightForText = 240,
        Top = 96,
        RowHeight = 15,
        GroupGap = 9,
        Bottom = 44;

    /// <summary>
    /// Draws it on a logarithmic <paramref name="axis"/>, or without one in proportion to the values. Bars with neither
    /// a value nor a text are left out.
    /// </summary>
    public static string Draw(
        string title,
        string subtitle,
        string? axis,
        IReadOnlyList<Bar> bars,
        IReadOnlyList<string> series
    )
    {
        IEnumerable<Bar> shown = bars.Where(bar => bar.Value > 0 || bar.Text is not null);
        List<IGrouping<string, Bar>> groups = [.. shown.GroupBy(bar => bar.Label)];
        int rows = groups.Sum(group => group.Count());
        int height = Top + (rows * RowHeight) + (groups.Count * GroupGap) + (axis is null ? GroupGap : Bottom);
        var paper = new SvgPaper(Width, height, title, subtitle);
        var scale = new LogScale(bars.SelectMany(bar => new[] { bar.Value, bar.Whisker }));
        double span = Width - Left - (axis is null ? RightForText : Right),
            end = height - Bottom;
        double longest = bars.Select(bar => Math.Max(bar.Value, bar.Whisker)).DefaultIfEmpty().Max();
        double Length(double value) => span * (axis is null && value > 0 ? value / longest : scale.At(value));
        double x = Left;
        for (int i = 0; i < series.Count; i++)
        {
            paper.Bar(x, 64, 12, 12, "s" + i);
            paper.Text(x + 18, 75, series[i], "ink", size: 12);
            x += 30 + (series[i].Length * 8);
        }
        if (axis is not null)
        {
            foreach (double tick in scale.Ticks)
            {
                double at = Left + Length(tick);
                paper.Line(at, Top - 6, at, end, "faint");
                paper.Text(at, end + 16, LogScale.Short(tick), "soft", "middle", size: 12);
            }
            paper.Text(Left + (span / 2), height - 8, axis, "soft", "middle", size: 12);
        }
        double y = Top;
        foreach (IGrouping<string, Bar> group in groups)
        {
            paper.Text(Left - 10, y + (group.Count() * RowHeight / 2.0) + 4, group.Key, "ink", "end", size: 12);
            foreach (Bar bar in group)
            {
                string css = "s" + Math.Max(0, series.ToList().IndexOf(bar.Series));
                double length = Length(bar.Value),
                    tip = Left + length;
                if (bar.Value > 0)
                    paper.Bar(Left, y + 2, length, RowHeight - 4, css);
                if (bar.Whisker > bar.Value)
                {
                    tip = Left + Length(bar.Whisker);
                    paper.Line(Left + length, y + (RowHeight / 2.0), tip, y + (RowHeight / 2.0), css);
                    paper.Line(tip, y + 3, tip, y + RowHeight - 3, css);
                }
                string text = LogScale.Short(bar.Value) + (bar.Whisker > 0 ? $" / {LogScale.Short(bar.Whisker)}" : "");
                // Without a bar, only the text's colour shows the series.
                paper.Text(tip + 6, y + RowHeight - 4, bar.Text ?? text, bar.Value > 0 ? "soft" : css, size: 11);
                y += RowHeight;
            }
            y += GroupGap;
        }
        return paper.Finish();
    }
}
