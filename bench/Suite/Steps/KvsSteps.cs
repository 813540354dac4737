using System.Diagnostics;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// rum-kvs, by turns with Debian's redis-server; with eight times the data of its memory, by turns with one that has
/// room for all; by turns with one whose replies do not wait for commits; and how long it takes to start again.
/// </summary>
internal static class KvsSteps
{
    public const string Kvs = "rum-kvs";

    private const string OfRedis = "kvs.redis.";

    private const string Cold = "kvs.cold.get";

    private const string Warm = "kvs.redis.get.one";

    private const string Eighth = "kvs.zipf.eighth";

    private const string Whole = "kvs.zipf.whole";

    private const string Each = "kvs.commit.each.";

    private const string Delayed = "kvs.commit.100ms.";

    // Values of 1,000 bytes: eight times the memory of the small one, and half of the large one's.
    private const int KvsKeys = 500_000;

    private const int KvsBytes = 1000;

    public const int KvsConnections = 16;

    private static readonly (string Name, string Operation, int Depth)[] KvsPairs =
    [
        ("set.32", "set", 32),
        ("get.32", "get", 32),
        ("set", "set", 1),
        ("get", "get", 1),
    ];

    public static IEnumerable<BenchStep> All() =>
        [
            new(
                [
                    .. KvsPairs.SelectMany(static one => (string[])[OfRedis + one.Name, $"kvs.{one.Name}"]),
                    Whole,
                    Eighth,
                ],
                FreeOnly,
                1,
                RunKeyValues
            )
            {
                Of = static name =>
                    name == Eighth ? Whole
                    : name == Whole || name.StartsWith(OfRedis, StringComparison.Ordinal) ? null
                    : OfRedis + name["kvs.".Length..],
                RatioOfRates = true,
                Missing = WithoutRedis,
            },
            new([Warm, Cold], FreeOnly, 1, RunColdReads)
            {
                Of = static name => name == Cold ? Warm : null,
                Missing = WithoutRedis,
            },
            new([Delayed + 50, Each + 50, Delayed + 1, Each + 1], FreeOnly, 1, RunCommits)
            {
                Of = static name =>
                    name.StartsWith(Each, StringComparison.Ordinal) ? Delayed + name[Each.Length..] : null,
                RatioOfRates = true,
            },
            new(["kvs.recovery"], FreeOnly, 1, RunRecovery),
        ];

    private static string? WithoutRedis() =>
        OnPath("redis-server") ? null : "redis-server is not installed (apt-get install redis-server)";

    private static Dictionary<string, Sample> RunKeyValues(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), memory: "4G");
        using BenchServer redis = context.StartServer("redis"),
            whole = KvsOn(context, silo, "whole", "1G"),
            eighth = KvsOn(context, silo, "eighth", "64M");
        var turns = new KvsTurns(context, $"{redis.ProcessId},{whole.ProcessId},{eighth.ProcessId},{silo.ProcessIds}");
        foreach (BenchServer server in (BenchServer[])[redis, whole])
            turns.Fill(server, KvsKeys / 5, 100);
        foreach ((string name, string operation, int depth) in KvsPairs)
            turns.Take(
                (OfRedis + name, redis),
                ($"kvs.{name}", whole),
                "--op",
                operation,
                "--depth",
                Text(depth),
                "--keys",
                Text(KvsKeys / 5),
                "--bytes",
                "100",
                "--ops",
                Text(depth == 1 ? 60_000 : 600_000)
            );
        foreach (BenchServer server in (BenchServer[])[whole, eighth])
            turns.Fill(server, KvsKeys, KvsBytes);
        turns.Take(
            (Whole, whole),
            (Eighth, eighth),
            "--op",
            "get",
            "--depth",
            "32",
            "--pattern",
            "zipf",
            "--keys",
            Text(KvsKeys),
            "--bytes",
            Text(KvsBytes),
            "--ops",
            "400000"
        );
        return turns.Samples;
    }

    private static Dictionary<string, Sample> RunColdReads(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), memory: "2G");
        using BenchServer redis = context.StartServer("redis"),
            eighth = KvsOn(context, silo, "eighth", "64M");
        var turns = new KvsTurns(context, $"{redis.ProcessId},{eighth.ProcessId},{silo.ProcessIds}")
        {
            Connections = 1,
        };
        foreach (BenchServer server in (BenchServer[])[redis, eighth])
            turns.Fill(server, KvsKeys, KvsBytes);
        turns.Take(
            (Warm, redis),
            (Cold, eighth),
            "--op",
            "get",
            "--keys",
            Text(KvsKeys),
            "--bytes",
            Text(KvsBytes),
            "--ops",
            "20000"
        );
        return turns.Samples;
    }

    private static Dictionary<string, Sample> RunCommits(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), memory: "4G");
        using BenchServer delayed = KvsOn(context, silo, "delayed", "1G", commit: "100ms"),
            each = KvsOn(context, silo, "each", "1G");
        string peers = $"{delayed.ProcessId},{each.ProcessId},{silo.ProcessIds}";
        return ((int[])[50, 1])
            .SelectMany(clients =>
            {
                var turns = new KvsTurns(context, peers) { Connections = clients };
                string[] load = ["--op", "set", "--keys", Text(KvsKeys / 5), "--bytes", "100"];
                turns.Take(
                    (Delayed + clients, delayed),
                    (Each + clients, each),
                    [.. load, "--ops", Text(clients == 1 ? 10_000 : 150_000)]
                );
                return turns.Samples;
            })
            .ToDictionary();
    }

    // From the start of a server whose predecessor was killed until it takes clients: 1 GiB of values, and the dead
    // one's lease.
    private static Dictionary<string, Sample> RunRecovery(BenchContext context, BenchLayout layout)
    {
        const int Keys = (1 << 30) / KvsBytes;
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), memory: "6G");
        using (BenchServer server = KvsOn(context, silo, "recovery", "2G"))
        {
            new KvsTurns(context, "").Fill(server, Keys, KvsBytes);
        }
        long begun = Stopwatch.GetTimestamp();
        using BenchServer again = KvsOn(context, silo, "recovery", "2G");
        return new() { ["kvs.recovery"] = new Sample(Stopwatch.GetElapsedTime(begun).TotalMicroseconds, 0, 0, 0, 0) };
    }

    private static BenchServer KvsOn(
        BenchContext context,
        BenchCluster silo,
        string name,
        string memory,
        string commit = "each"
    ) =>
        context.StartServer(
            Kvs,
            "--machines",
            silo.MachinesFile,
            "--name",
            name,
            "--memory",
            memory,
            "--commit",
            commit,
            "--http",
            "off",
            "--log-level",
            "warn"
        );

    /// <summary>Loads servers by turns, so that all have the same machine.</summary>
    private sealed class KvsTurns(BenchContext context, string peers)
    {
        public int Connections { get; init; } = KvsConnections;

        public Dictionary<string, Sample> Samples { get; } = [];

        public void Fill(BenchServer server, int keys, int bytes) =>
            context.RunProgram(
                context.Program("peer"),
                [
                    "--protocol",
                    "redis",
                    "--port",
                    Text(server.Port),
                    "--fill",
                    "only",
                    "--keys",
                    Text(keys),
                    "--bytes",
                    Text(bytes),
                ]
            );

        // The first turn of each warms up.
        public void Take(
            (string Name, BenchServer Server) one,
            (string Name, BenchServer Server) other,
            params string[] arguments
        )
        {
            List<Sample>[] laps =
            [
                [],
                [],
            ];
            for (int lap = 0; lap <= (context.Quick ? 1 : 5); lap++)
            {
                for (int i = 0; i < 2; i++)
                {
                    Sample sample = BenchContext.ToSample(
                        context.RunProgram(
                            context.Program("peer"),
                            [
                                "--protocol",
                                "redis",
                                "--port",
                                Text((i == 0 ? one : other).Server.Port),
                                "--fill",
                                "no",
                                "--connections",
                                Text(Connections),
                                "--peers",
                                peers,
                                .. arguments,
                            ]
                        )[^1]
                    );
                    if (lap > 0)
                        laps[i].Add(sample);
                }
            }
            (Samples[one.Name], Samples[other.Name]) = (Sample.OfLaps(laps[0]), Sample.OfLaps(laps[1]));
        }
    }
}
