using Rum.Cli.Top;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Documents;

/// <summary>What <c>rum top</c> makes of two moments of a cluster.</summary>
public sealed class TopTests
{
    private const long Gib = 1L << 30;

    [Fact]
    public void AFrameHasRatesAndFitsEightyColumns()
    {
        TopSample before = Sample(1_000, 0, 0),
            now = Sample(3_000, 5_000, 400);
        IReadOnlyList<string> lines = TopText.Lines(before, now, 80, 10);
        Assert.All(lines, static line => Assert.True(line.Length <= 80, line));
        Assert.Matches(
            @"^rack7-a\S*…\S* +up +3 GiB .* 2,500 +200\b",
            Assert.Single(lines, static line => line.StartsWith("rack7-a", StringComparison.Ordinal))
        );
        // The busiest first, on both silos together.
        Assert.Matches(@"^\(anonymous\) +9 +1,200 ", lines[^2]);
        Assert.Matches(@"^\(anonymous\) +4 +300 ", lines[^1]);
    }

    [Fact]
    public void PercentilesAreOfWhatCameBetween()
    {
        TimesReport[] before = [new(0, 1_000, 1_000_000)],
            now = [new(0, 1_000, 1_000_098), new(1_000, 2_000, 1), new(2_000, 4_000, 1)];
        Assert.Equal(1_000, TopText.Percentile(before, now, 0.5));
        Assert.Equal(2_000, TopText.Percentile(before, now, 0.99));
        Assert.Equal(0, TopText.Percentile(now, now, 0.99));
    }

    private static TopSample Sample(long ms, long read, long written)
    {
        SiloReport Silo(int id, string name) =>
            new(
                id,
                name,
                "up",
                "",
                $"10.0.0.{id}:7400",
                "",
                "",
                "",
                "",
                "",
                true,
                4 * Gib,
                3 * Gib,
                0,
                20,
                10,
                0,
                0,
                0
            );
        LocalReport Local(string name, params UseReport[] uses) =>
            new(
                name,
                ms,
                false,
                new Dictionary<string, long> { ["rum.silo.pages.read"] = read, ["rum.silo.pages.written"] = written },
                [],
                []
            )
            {
                Uses = uses,
            };
        var cluster = new ClusterReport(
            "",
            1,
            1,
            new ShardsReport(64, 64, 0, 0, 0, 0),
            1,
            1,
            2,
            8 * Gib,
            6 * Gib,
            "",
            [Silo(1, "rack7-a-name-that-is-longer-than-eighty-columns-leave-room-for.example.com"), Silo(2, "s2")],
            [],
            null,
            null,
            false
        );
        SegmentReport Segment(ulong id) => new(id, "", Gib, false, false, 1, 7, 7, 0, Gib, 1);
        return new TopSample(
            cluster,
            new Dictionary<int, LocalReport>
            {
                [1] = Local("s1", new UseReport(7, 9, 700), new UseReport(7, 4, 300)),
                [2] = Local("s2", new UseReport(7, 9, 500)),
            },
            [Segment(4), Segment(9)]
        );
    }
}
