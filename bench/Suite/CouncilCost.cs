using System.Globalization;
using Rum.Core.Council;

namespace Rum.Bench;

/// <summary>The second table of <c>rum bench size</c>: the leader's CPU time, against a small cluster's.</summary>
internal static class CouncilCost
{
    private const int BaselineSilos = 5;
    private const int ProgramsPerSilo = 20;
    private const int SilosMax = 1000;
    private const int Rounds = 3;
    private static readonly string[] Titles =
    [
        "silos",
        "programs",
        "segments",
        "program us",
        "ratio",
        "log entries",
        "idle ms/s",
        "bytes max/mean",
        "join copies",
        "join ms",
        "drain copies",
        "drain ms",
    ];

    public static void Print(IReadOnlyList<int> sizes, int shards, byte copies)
    {
        Console.WriteLine();
        Console.WriteLine(
            $"The leader's CPU time, for up to {SilosMax} silos; a program starts, allocates 64 MiB and exits"
        );
        Console.WriteLine($"| {string.Join(" | ", Titles)} |");
        Console.WriteLine($"|{string.Concat(Titles.Select(static _ => "---:|"))}");
        // Code that is not optimized yet would make the baseline slow, and the ratio too good.
        for (int i = 0; i < Rounds; i++)
            Measure(BaselineSilos, ProgramsPerSilo, shards, copies, null);
        (double baseline, string row) = Measure(BaselineSilos, ProgramsPerSilo, shards, copies, null);
        Console.WriteLine(row);
        foreach (int silos in sizes.Where(static it => it <= SilosMax))
            Console.WriteLine(Measure(silos, silos * ProgramsPerSilo, shards, copies, baseline).Row);
    }

    private static (double Us, string Row) Measure(int silos, int programs, int shards, byte copies, double? baseline)
    {
        using var cluster = new ModelCluster(silos, programs, shards, copies);
        GC.Collect();
        RunUntilCheckpoint(cluster);
        (double us, double entries) = Median(() => RunUntilCheckpoint(cluster));
        double idle = Median(() => CpuMs(cluster.Idle));
        ClusterStatus status = cluster.Council.Ask<StatusAnswer>(new Describe()).Status;
        double balance = status.Members.Max(static it => it.Charged) / status.Members.Average(static it => it.Charged);
        int joined = 0,
            drained = 0;
        double join = CpuMs(() => joined = cluster.Join()),
            drain = CpuMs(() => drained = cluster.Drain());
        string row = string.Create(
            CultureInfo.InvariantCulture,
            $"| {silos:N0} | {status.Sessions:N0} | {status.Segments:N0} | {us:F1} | {us / (baseline ?? us):F2} "
                + $"| {entries:F1} | {idle:F1} | {balance:F2} | {joined:N0} | {join:F0} | {drained:N0} | {drain:F0} |"
        );
        return (us, row);
    }

    // From one checkpoint to the next, so that each program bears its share of one.
    private static (double Us, double Entries) RunUntilCheckpoint(ModelCluster cluster)
    {
        Silo.Council.CouncilCounters before = cluster.Council.Leader.Counters;
        double programs = 0;
        double ms = CpuMs(() =>
        {
            for (; cluster.Council.Leader.Counters.Checkpoints == before.Checkpoints; programs++)
                cluster.RunProgram();
        });
        return (ms * 1000 / programs, (cluster.Council.Leader.Counters.Decrees - before.Decrees) / programs);
    }

    private static T Median<T>(Func<T> measure) =>
        Enumerable.Range(0, Rounds).Select(_ => measure()).Order().ElementAt(Rounds / 2);

    // Of the whole process, so that garbage collection counts.
    private static double CpuMs(Action work)
    {
        TimeSpan before = Environment.CpuUsage.TotalTime;
        work();
        return (Environment.CpuUsage.TotalTime - before).TotalMilliseconds;
    }
}
