using System.Globalization;
using System.Runtime;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Bench;

/// <summary>The second table of <c>rum-bench size</c>: the leader's CPU time, against a small cluster's.</summary>
internal static class CouncilCost
{
    private const int BaselineSilos = 5;
    private const int ProgramsPerSilo = 20;
    private const int SilosMax = 1000;
    private const int Rounds = 3;
    private const int SlicePrograms = 500;
    private static readonly string[] Titles =
    [
        "silos",
        "programs",
        "segments",
        "program us",
        "baseline us",
        "ratio",
        "log entries",
        "idle ms/s",
        "bytes max/mean",
        "join copies",
        "join ms",
        "drain copies",
        "drain ms",
        "snapshot ms",
        "unchanged ms",
        "snapshot B/silo",
        "unchanged B/silo",
    ];

    public static void Print(IReadOnlyList<int> sizes, int shards, byte copies)
    {
        Console.WriteLine();
        Console.WriteLine(
            $"The leader's CPU time, for up to {SilosMax} silos; a program starts, allocates 64 MiB and exits"
        );
        Console.WriteLine($"| {string.Join(" | ", Titles)} |");
        Console.WriteLine($"|{string.Concat(Titles.Select(static _ => "---:|"))}");
        // Without background collections, the cluster that causes a collection also pays for it.
        GCSettings.LatencyMode = GCLatencyMode.Batch;
        using var baseline = new ModelCluster(BaselineSilos, ProgramsPerSilo, shards, copies);
        // Until the code is optimized.
        for (int i = 0; i < 2 * Rounds; i++)
            RunUntilCheckpoint(baseline, baseline);
        Console.WriteLine(Row(BaselineSilos, ProgramsPerSilo, shards, copies, baseline));
        foreach (int silos in sizes.Where(static it => it <= SilosMax))
            Console.WriteLine(Row(silos, silos * ProgramsPerSilo, shards, copies, baseline));
    }

    private static string Row(int silos, int programs, int shards, byte copies, ModelCluster baseline)
    {
        using var cluster = new ModelCluster(silos, programs, shards, copies);
        GC.Collect();
        RunUntilCheckpoint(cluster, baseline);
        (double ratio, double us, double entries) = Median(() => RunUntilCheckpoint(cluster, baseline));
        double idle = Median(() => CpuMs(cluster.Idle));
        ClusterStatus status = cluster.Council.Ask<StatusAnswer>(new Describe()).Status;
        double balance = status.Members.Max(static it => it.Charged) / status.Members.Average(static it => it.Charged);
        (double Ms, long Count)[] moves =
        [
            .. Enumerable
                .Range(0, 2 * Rounds)
                .Select(it => Measure(() => it % 2 == 0 ? cluster.Join() : cluster.Drain())),
        ];
        (double join, long joined) = moves.Where(static (_, i) => i % 2 == 0).Order().ElementAt(Rounds / 2);
        (double drain, long drained) = moves.Where(static (_, i) => i % 2 == 1).Order().ElementAt(Rounds / 2);
        (double Ms, long Count) first = Measure(cluster.Snapshot),
            same = Median(() => Measure(cluster.Snapshot));
        return string.Create(
            CultureInfo.InvariantCulture,
            $"| {silos:N0} | {status.Sessions:N0} | {status.Segments:N0} | {us:F1} | {us / ratio:F1} | {ratio:F2} "
                + $"| {entries:F1} | {idle:F1} | {balance:F2} | {joined:N0} | {join:F0} | {drained:N0} | {drain:F0} |"
                + $" {first.Ms:F1} | {same.Ms:F1} | {first.Count:N0} | {same.Count:N0} |"
        );
    }

    // From one checkpoint to the next, so that each program bears its share of one. The two clusters take turns,
    // so that changes in the machine's speed affect both alike.
    private static (double Ratio, double Us, double Entries) RunUntilCheckpoint(
        ModelCluster cluster,
        ModelCluster baseline
    )
    {
        CouncilCounters before = cluster.Council.Leader.Counters;
        double programs = 0,
            ms = 0,
            baselineMs = 0;
        for (; cluster.Council.Leader.Counters.Checkpoints == before.Checkpoints; programs += SlicePrograms)
        {
            baselineMs += CpuMs(() => RunSlice(baseline));
            ms += CpuMs(() => RunSlice(cluster));
        }
        long entries = cluster.Council.Leader.Counters.Decrees - before.Decrees;
        return (ms / baselineMs, ms * 1000 / programs, entries / programs);
    }

    private static void RunSlice(ModelCluster cluster)
    {
        for (int i = 0; i < SlicePrograms; i++)
            cluster.RunProgram();
    }

    private static T Median<T>(Func<T> measure) =>
        Enumerable.Range(0, Rounds).Select(_ => measure()).Order().ElementAt(Rounds / 2);

    private static (double Ms, long Count) Measure(Func<long> work)
    {
        long count = 0;
        return (CpuMs(() => count = work()), count);
    }

    // Of the whole process, so that garbage collection counts.
    private static double CpuMs(Action work)
    {
        TimeSpan before = Environment.CpuUsage.TotalTime;
        work();
        return (Environment.CpuUsage.TotalTime - before).TotalMilliseconds;
    }
}
