using System.Text;
using Rum.Core;

namespace Rum.Cli.Output;

/// <summary>
/// A table without frame, as lines of text. Whole where there is no limit, for that is what scripts read; on a terminal
/// as much of it as fits the width, and a last line that names what doesn't.
/// </summary>
internal sealed class TextTable(IReadOnlyList<Column> columns, IEnumerable<IReadOnlyList<string>> rows)
{
    /// <summary>The width of what isn't a terminal.</summary>
    public const int Unlimited = int.MaxValue;

    private const int CutMin = 12;

    private readonly string[][] _rows = [.. rows.Select(static row => row.Select(UserText.Printable).ToArray())];

    /// <summary>Whether all of it fits.</summary>
    public bool Fits(int width) => Total([.. Enumerable.Range(0, columns.Count)], Widths(), 1) <= width;

    /// <summary>The head, the rows, and what was left out.</summary>
    public IReadOnlyList<string> Lines(int width)
    {
        List<int> shown = [.. Enumerable.Range(0, columns.Count)];
        int[] widths = Narrowed(shown, width, Cut.First);
        while (
            Total(shown, widths, 1) > width
            && shown.MaxBy(i => columns[i].Spare) is var spare
            && columns[spare].Spare > 0
        )
        {
            shown.Remove(spare);
            widths = Narrowed(shown, width, Cut.First);
        }
        if (Total(shown, widths, 1) > width)
            widths = Narrowed(shown, width, Cut.Last);
        // Two blanks read better; scripts know one.
        int gap = width != Unlimited && Total(shown, widths, 2) <= width ? 2 : 1;
        List<string> lines = [Line(shown, widths, gap, [.. columns.Select(static column => column.Name)])];
        lines.AddRange(_rows.Select(row => Line(shown, widths, gap, row)));
        if (shown.Count < columns.Count)
            lines.Add(
                "columns that do not fit: "
                    + string.Join(
                        ", ",
                        columns.Where((_, i) => !shown.Contains(i)).Select(static column => column.Name)
                    )
            );
        return lines;
    }

    /// <summary>A text cut in its middle: of names and addresses the ends tell more.</summary>
    internal static string Shorten(string text, int width) =>
        text.Length <= width
            ? text
            : string.Concat(text.AsSpan(0, width / 2), "\u2026", text.AsSpan(text.Length - (width - (width / 2) - 1)));

    /// <summary>The widths where all that may be cut by then is.</summary>
    private int[] Narrowed(List<int> shown, int width, Cut when)
    {
        int[] widths = Widths();
        foreach (
            int i in shown
                .Where(i => columns[i].Cut != Cut.Never && columns[i].Cut >= when)
                .OrderByDescending(i => columns[i].Cut)
        )
        {
            int over = Total(shown, widths, 1) - width;
            if (over > 0)
                widths[i] = Math.Min(widths[i], Math.Max(CutMin, widths[i] - over));
        }
        return widths;
    }

    private int[] Widths() =>
        [.. columns.Select((column, i) => _rows.Select(row => row[i].Length).Append(column.Name.Length).Max())];

    private static int Total(List<int> shown, int[] widths, int gap) =>
        shown.Sum(i => widths[i]) + (gap * (shown.Count - 1));

    private string Line(List<int> shown, int[] widths, int gap, string[] cells)
    {
        var line = new StringBuilder();
        foreach (int i in shown)
        {
            if (line.Length > 0 || i != shown[0])
                line.Append(' ', gap);
            string cell = Shorten(cells[i], widths[i]);
            line.Append(columns[i].Right ? cell.PadLeft(widths[i]) : cell.PadRight(widths[i]));
        }
        return line.ToString().TrimEnd();
    }
}
