using System.Globalization;
using Rum.Silo.Reporting;

namespace Rum.Cli.Output;

/// <summary>What <c>rum stats</c> prints.</summary>
internal static class StatsText
{
    // Of more silos nobody compares the columns.
    private const int ColumnsMax = 6;

    /// <summary>
    /// A line for each counter: a column for each silo where there is room, else how they are spread. Where there is a
    /// width a person reads: counters that nobody has counted yet are left out.
    /// </summary>
    public static IReadOnlyList<string> Lines(IReadOnlyList<StatsReport> stats, int width)
    {
        string[] all = [.. stats.SelectMany(static silo => silo.Counters.Keys).Distinct().Order()];
        string[] names =
            width == TextTable.Unlimited
                ? all
                : [.. all.Where(name => stats.Any(silo => silo.Counters.GetValueOrDefault(name) != 0))];
        TextTable? each =
            stats.Count > ColumnsMax
                ? null
                : new TextTable(
                    ["counter", .. stats.Select(static silo => ">" + silo.Silo)],
                    names.Select(name =>
                        (IReadOnlyList<string>)
                            [
                                name,
                                .. stats.Select(silo => silo.Counters.TryGetValue(name, out long n) ? Number(n) : ""),
                            ]
                    )
                );
        bool fits = each is not null && each.Fits(width);
        List<string> lines = [.. (fits ? each! : Spread(names, stats)).Lines(width)];
        if (!fits)
            lines.Add($"{stats.Count} silos; rum stats SILO... shows individual silos");
        if (names.Length < all.Length)
            lines.Add($"all other counters are 0 ({all.Length - names.Length})");
        return lines;
    }

    /// <summary>One counter over many silos: sum, least, median, most, and whose the most is.</summary>
    internal static IReadOnlyList<string> Spread(string name, IReadOnlyList<StatsReport> stats)
    {
        (long Value, string Silo)[] all =
        [
            .. stats
                .Where(silo => silo.Counters.ContainsKey(name))
                .Select(silo => (silo.Counters[name], silo.Silo))
                .OrderBy(one => one.Item1),
        ];
        return
        [
            name,
            .. new[] { all.Sum(one => one.Value), all[0].Value, all[all.Length / 2].Value, all[^1].Value }.Select(
                Number
            ),
            all[^1].Silo,
        ];
    }

    // Scripts read them, whatever language they run in.
    private static string Number(long n) => n.ToString("#,0", CultureInfo.InvariantCulture);

    private static TextTable Spread(string[] names, IReadOnlyList<StatsReport> stats) =>
        new(
            [
                "counter",
                ">all",
                new Column("least", Right: true) { Spare = 1 },
                new Column("median", Right: true) { Spare = 2 },
                ">most",
                new Column("of") { Spare = 3 },
            ],
            names.Select(name => Spread(name, stats))
        );
}
