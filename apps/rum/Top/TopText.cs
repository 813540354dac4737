using System.Globalization;
using Rum.Cli.Output;
using Rum.Core.Configuration;
using Rum.Silo.Reporting;
using Rum.Silo.Usage;

namespace Rum.Cli.Top;

/// <summary>What <c>rum top</c> shows.</summary>
internal static class TopText
{
    private const int ProblemsMax = 3;

    /// <summary>
    /// One frame: silos, programs and segments, those with the most traffic first, at most <paramref name="rows"/> of
    /// each.
    /// </summary>
    /// <param name="before">An earlier moment, for the rates.</param>
    /// <param name="now">This one.</param>
    /// <param name="width">Of the terminal.</param>
    /// <param name="rows">Of each table.</param>
    public static IReadOnlyList<string> Lines(TopSample before, TopSample now, int width, int rows)
    {
        ClusterReport cluster = now.Cluster;
        string states = StatusText.States(cluster.Silos);
        List<string> lines =
        [
            .. Facts.Lines(
                [
                    (
                        "silos",
                        $"{states}; {ByteSize.Format(cluster.ChargedBytes)} of "
                            + $"{ByteSize.Format(cluster.CapacityBytes)} allocated, "
                            + $"{Plural.Of(cluster.Segments, "segment")}, {Plural.Of(cluster.Sessions, "session")}"
                    ),
                    .. Problems.Of(cluster).Take(ProblemsMax).Select(static problem => ("problem", problem)),
                ],
                width
            ),
            "",
            .. Silos(before, now, rows).Lines(width),
        ];
        Dictionary<ulong, double> segments = now.Rates(static use => use.Segment);
        if (now.Usage is { } usage)
            lines.AddRange(UsageText.Lines(usage, width, rows));
        if (now.Segments.Count > 0)
            lines.AddRange(["", .. Segments(now, segments, rows).Lines(width)]);
        return lines;
    }

    /// <summary>
    /// The time below which so many of the requests were answered between two moments; 0 where there were none.
    /// </summary>
    internal static long Percentile(IReadOnlyList<TimesReport> before, IReadOnlyList<TimesReport> now, double share)
    {
        Dictionary<long, long> earlier = before.ToDictionary(static times => times.FromNs, static times => times.Count);
        (long ToNs, long Count)[] between =
        [
            .. now.OrderBy(static times => times.FromNs)
                .Select(times => (times.ToNs, times.Count - earlier.GetValueOrDefault(times.FromNs))),
        ];
        long left = (long)Math.Ceiling(between.Sum(static one => one.Count) * share);
        if (left <= 0)
            return 0;
        foreach ((long toNs, long count) in between)
        {
            left -= count;
            if (left <= 0)
                return toNs;
        }
        return between[^1].ToNs;
    }

    private static TextTable Silos(TopSample before, TopSample now, int rows)
    {
        var silos = now
            .Cluster.Silos.Where(static silo => silo.State != "left")
            .Select(silo =>
                (Silo: silo, Reads: Rate(silo, "rum.silo.pages.read"), Writes: Rate(silo, "rum.silo.pages.written"))
            )
            .OrderBy(static one => one.Silo.State == "up")
            .ThenByDescending(static one => one.Reads + one.Writes);
        return new TextTable(
            [
                new Column("silo") { Cut = Cut.First },
                "state",
                ">allocated",
                new Column("stored", Right: true) { Spare = 1 },
                ">reads/s",
                ">writes/s",
                new Column("p99", Right: true) { Spare = 2 },
                new Column("catching up", Right: true) { Spare = 3 },
            ],
            silos
                .Take(rows)
                .Select(one =>
                    (IReadOnlyList<string>)
                        [
                            one.Silo.Name,
                            StatusText.Word(one.Silo.State),
                            $"{ByteSize.Format(one.Silo.ChargedBytes)}",
                            Stored(one.Silo),
                            Number(one.Reads),
                            Number(one.Writes),
                            Times(one.Silo),
                            one.Silo.ShardsLearning > 0 ? $"{one.Silo.ShardsLearning}" : "",
                        ]
                )
        );

        double? Rate(SiloReport silo, string counter)
        {
            if (
                !now.Silos.TryGetValue(silo.Id, out LocalReport? later)
                || !before.Silos.TryGetValue(silo.Id, out LocalReport? earlier)
                || later.AtMs <= earlier.AtMs
            )
                return null;
            long counted = later.Counters.GetValueOrDefault(counter) - earlier.Counters.GetValueOrDefault(counter);
            // Below zero: it was started again.
            return counted < 0 ? null : counted * 1000.0 / (later.AtMs - earlier.AtMs);
        }

        string Stored(SiloReport silo) =>
            now.Silos.TryGetValue(silo.Id, out LocalReport? local)
                ? ByteSize.Format(local.Counters.GetValueOrDefault("rum.silo.memory.used"))
                : "";

        string Times(SiloReport silo) =>
            now.Silos.TryGetValue(silo.Id, out LocalReport? later)
            && before.Silos.TryGetValue(silo.Id, out LocalReport? earlier)
            && Percentile(earlier.Service, later.Service, 0.99) is > 0 and long ns
                ? string.Create(CultureInfo.InvariantCulture, $"{ns / 1000.0:#,0.0} us")
                : "";
    }

    private static TextTable Segments(TopSample now, Dictionary<ulong, double> rates, int rows) =>
        new(
            [
                new Column("busiest segments") { Cut = Cut.Last },
                ">segment",
                ">pages/s",
                ">size",
                new Column("copies", Right: true) { Spare = 2 },
                new Column("writer", Right: true) { Spare = 1 },
            ],
            now.Segments.OrderByDescending(segment => rates.GetValueOrDefault(segment.Id))
                .Take(rows)
                .Select(segment =>
                    (IReadOnlyList<string>)
                        [
                            NameOf(segment, now.Usage),
                            $"{segment.Id}",
                            Number(rates.GetValueOrDefault(segment.Id)),
                            ByteSize.Format(segment.SizeBytes),
                            $"{segment.Copies}",
                            segment.Writer == 0 ? "" : ProgramOf(segment.Writer, now.Usage) ?? $"{segment.Writer}",
                        ]
                )
        );

    private static string NameOf(SegmentReport segment, UsageReport? usage) =>
        segment.Name is { Length: > 0 } name ? name
        : segment.Key.Length > 0 ? segment.Key
        : $"({ProgramOf(segment.Owner, usage) ?? "anonymous"})";

    private static string? ProgramOf(ulong session, UsageReport? usage) =>
        usage?.Programs.FirstOrDefault(it => it.Session == session)?.Name;

    internal static string Number(double? rate) =>
        rate is { } known ? known.ToString("#,0", CultureInfo.InvariantCulture) : "";
}
