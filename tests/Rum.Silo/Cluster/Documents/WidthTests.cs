using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Documents;

/// <summary>What the commands print on terminals of several widths, and into a pipe.</summary>
public sealed class WidthTests
{
    private const long Gib = 1L << 30,
        Mib = 1L << 20;

    private static readonly SiloReport[] Silos =
    [
        Silo(1, "10.0.0.1:7400", "up", 3 * Gib, 1326, 21, 20, 0, council: true),
        Silo(2, "10.0.0.2:7400", "silent", 2 * Gib, 1364, 18, 17, 23, council: true),
        Silo(3, "rack7-db-primary.example.com", "up", 512 * Mib, 1406, 7, 0, 0, council: false),
    ];

    /// <summary>The text is in Widths.txt; where it shall change, put what is now printed there.</summary>
    [Fact]
    public void TheyAreMadeForTheWidthAndWholeInAPipe()
    {
        var text = new StringWriter { NewLine = "\n" };
        var cluster = new ClusterReport(
            "6d0f2c1e-8f4b-4c1e-9d2a-0b6c5a4f3e21",
            1,
            1234,
            new ShardsReport(4096, 8192, 0, 0, 0, 0),
            2,
            3,
            12,
            12 * Gib,
            5 * Gib + 512 * Mib,
            "only the loss of 10.0.0.1:7400 (its pages have other copies); "
                + "the council is one silo; 10.0.0.2:7400 is already unresponsive",
            Silos,
            [
                new SeatReport("1", 1, "10.0.0.1:7400", "leader", 0, 0, ""),
                new SeatReport("2", 2, "10.0.0.2:7400", "candidate", 23_000, 0, ""),
            ],
            null,
            null,
            false
        );
        Assert.Contains(
            "use      1 segment, 1 session",
            StatusText.Lines(cluster with { Segments = 1, Sessions = 1 }, [], 80, 10)
        );
        SegmentReport[] segments =
        [
            new(1, "", 200 * Mib, false, false, 1, 4, 4, 0, 200 * Mib, 1),
            new(17, "8acc7feb5bdc7d833d79c0ea494e9083", 6 * Gib, true, true, 2, 0, 5, 12, 12 * Gib, 2),
            new(18, "7dfb4cf67742cb0660305e56ef816c53", Gib, false, false, 1, 0, 0, 0, Gib, 1)
            {
                Name = "users",
                Kind = "dictionary",
                Tenant = "web",
            },
        ];
        SessionReport[] sessions =
        [
            new(4, "", "redis-server:1234", 10_000, 200 * Mib, 1),
            new(5, "billing", "python3 /srv/jobs/a-long-name-of-a-program-that-somebody-wrote.py:99999", 10_000, 0, 2),
        ];
        StatsReport Stats(string name, long n) =>
            new(
                name,
                new Dictionary<string, long>
                {
                    ["rum.silo.pages.read"] = 15_394 * n,
                    ["rum.silo.shm.bytes.received"] = 152_590_976 * n,
                    ["rum.silo.refused.not.ready"] = 0,
                    ["rum.silo.frames.free"] = 33_792,
                }
            );
        foreach (int width in new[] { 80, 100, 160, TextTable.Unlimited })
        {
            text.WriteLine(width == TextTable.Unlimited ? "--- pipe" : $"--- {width}");
            Put(StatusText.Lines(cluster, [], width, 10));
            Put(SegmentCommands.Table(segments).Lines(width));
            Put(SessionCommands.Table(sessions).Lines(width));
            Put(StatsText.Lines([Stats("10.0.0.1:7400", 1)], width));
            Put(
                StatsText.Lines(
                    [Stats("10.0.0.1:7400", 1), Stats("10.0.0.2:7400", 300), Stats("10.0.0.3:7400", 7)],
                    width
                )
            );
            Put(StatsText.Lines([.. Enumerable.Range(1, 4).Select(i => Stats($"10.0.0.{i}:7400", i * 1000))], width));

            void Put(IEnumerable<string> lines)
            {
                foreach (string line in lines)
                {
                    Assert.True(line.Length <= width, line);
                    text.WriteLine(line);
                }
                text.WriteLine();
            }
        }
        string[] lines = text.ToString().Split('\n');
        string now = Path.Combine(Repository.Root, "artifacts", "test", "Widths.txt");
        Directory.CreateDirectory(Path.GetDirectoryName(now)!);
        File.WriteAllText(now, text.ToString());
        Assert.Equal(
            File.ReadAllText(Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Documents/Widths.txt")).Split('\n'),
            lines
        );
    }

    private static SiloReport Silo(
        int id,
        string name,
        string state,
        long charged,
        int shards,
        int used,
        int alone,
        double silent,
        bool council
    ) =>
        new(
            id,
            name,
            state,
            "",
            $"10.0.0.{id}:7400",
            $"http://10.0.0.{id}:7480",
            "",
            "",
            "",
            "",
            council,
            4 * Gib,
            charged,
            0,
            shards,
            used,
            silent,
            0,
            alone
        );
}
