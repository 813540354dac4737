using System.Globalization;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// The Orleans plane against the static plane: page faults, named segments, the death of a silo, and an idle silo.
/// </summary>
internal static class PlaneSteps
{
    private const int Silos = 3;
    private static readonly string[] Planes = ["static", "orleans"];

    public static IEnumerable<BenchStep> All() =>
        [
            Step(["fault"], SplitOnly, Faults),
            Step(["named", "named.pipelined"], FreeOnly, (context, _) => Named(context, Silos, "named")) with
            {
                RatioOfRates = true,
            },
            Step(["named.alone", "named.alone.pipelined"], FreeOnly, (context, _) =>
                Named(context, 1, "named.alone")
            ) with
            {
                RatioOfRates = true,
            },
            Step(["failover"], FreeOnly, Failover),
            Step(["idle.cpu_us_per_s", "idle.memory"], FreeOnly, Idle),
        ];

    private static BenchStep Step(
        string[] figures,
        BenchLayout[] layouts,
        Func<BenchContext, BenchLayout, IReadOnlyDictionary<string, Sample>> run
    ) =>
        new([.. figures.SelectMany(figure => Planes.Select(plane => Name(plane, figure)))], layouts, 1, run)
        {
            Of = static name => name.Contains(".orleans.") ? name.Replace(".orleans.", ".static.") : null,
        };

    private static string Name(string plane, string figure) => $"plane.{plane}.{figure}";

    private static IReadOnlyDictionary<string, Sample> Faults(BenchContext context, BenchLayout layout)
    {
        BenchServer[] silos = [context.Server("silo.static", layout), context.Server("orleans", layout, beside: true)];
        string peers = string.Join(',', silos.Select(static silo => Text(silo.ProcessId)));
        BenchProgram Program(BenchServer silo) =>
            PagePrograms.FaultProgram(
                context,
                layout,
                "read",
                "udp",
                1,
                PagePrograms.Handler,
                PagePrograms.Touches / 4,
                (silo, peers)
            );
        return BenchTurns.Take(
            context,
            [.. Planes.Select((plane, i) => (Name(plane, "fault"), (Func<BenchProgram>)(() => Program(silos[i]))))]
        );
    }

    // By turns. The first laps are not counted: the silos are still compiling their code then.
    private static Dictionary<string, Sample> Named(BenchContext context, int silos, string figure)
    {
        const int WarmUpLaps = 2;
        using BenchCluster direct = Start(silos, Planes[0]),
            grains = Start(silos, Planes[1]);
        var laps = new List<(string Name, Sample Sample)>();
        for (int lap = -WarmUpLaps; lap < (context.Quick ? 1 : 3); lap++)
        {
            foreach ((string plane, BenchCluster cluster) in Planes.Zip([direct, grains]))
            {
                Dictionary<string, Sample> printed = Heap(
                    context,
                    cluster,
                    copies: 1,
                    ["--named", "--peers", $"{direct.ProcessIds},{grains.ProcessIds}"]
                );
                if (lap >= 0)
                {
                    laps.Add((Name(plane, figure), printed["alloc.named"]));
                    laps.Add((Name(plane, $"{figure}.pipelined"), printed["alloc.named.pipelined"]));
                }
            }
        }
        return laps.GroupBy(static lap => lap.Name, static lap => lap.Sample)
            .ToDictionary(static same => same.Key, static same => Sample.OfLaps([.. same]));
    }

    // Each silo is killed in turn. Of each run the longest allocation: their median, and the longest as p99.
    private static Dictionary<string, Sample> Failover(BenchContext context, BenchLayout layout)
    {
        var figures = new Dictionary<string, Sample>();
        foreach (string plane in Planes)
        {
            using BenchCluster cluster = Start(Silos, plane);
            using var events = new ClusterEvents(cluster);
            var runs = new List<Sample>();
            for (int victim = 0; victim < Silos; victim++)
            {
                events.HealedAsync().GetAwaiter().GetResult();
                string[] arguments = ["--kill", Text(cluster.ProcessId(victim)), "--peers", cluster.ProcessIds];
                runs.Add(Heap(context, cluster, copies: 2, arguments)["alloc.stall"]);
                cluster.Restart(victim);
                cluster.WaitUntilWhole();
            }
            figures[Name(plane, "failover")] = Sample.OfLaps(runs) with
            {
                P99Us = runs.Max(static run => run.P50Us),
                Laps = null,
            };
        }
        return figures;
    }

    // The mean of three silos without programs, once their start has settled.
    private static Dictionary<string, Sample> Idle(BenchContext context, BenchLayout layout)
    {
        TimeSpan time = TimeSpan.FromSeconds(context.Quick ? 5 : 20);
        using BenchCluster direct = Start(Silos, Planes[0]),
            grains = Start(Silos, Planes[1]);
        BenchCluster[] clusters = [direct, grains];
        Thread.Sleep(time);
        double[] before = [.. clusters.Select(static cluster => Mean(cluster, CpuUs))];
        Thread.Sleep(time);
        var figures = new Dictionary<string, Sample>();
        for (int i = 0; i < clusters.Length; i++)
        {
            double used = Mean(clusters[i], CpuUs) - before[i];
            figures[Name(Planes[i], "idle.cpu_us_per_s")] = new Sample { P50Us = used / time.TotalSeconds };
            figures[Name(Planes[i], "idle.memory")] = new Sample { Mib = Mean(clusters[i], ResidentMib) };
        }
        return figures;
    }

    private static BenchCluster Start(int silos, string plane) =>
        BenchCluster.Start(silos, "udp", null, council: true, plane: plane);

    private static Dictionary<string, Sample> Heap(
        BenchContext context,
        BenchCluster cluster,
        int copies,
        string[] arguments
    ) =>
        ByName(
            context.RunProgram(
                context.Program("heap"),
                arguments,
                ("RUM_MACHINES", cluster.MachinesFile),
                ("RUM_COPIES", Text(copies)),
                ("RUM_CACHE", "16M")
            )
        );

    private static double Mean(BenchCluster cluster, Func<int, double> of) =>
        Enumerable.Range(0, cluster.Count).Average(silo => of(cluster.ProcessId(silo)));

    private static double CpuUs(int id)
    {
        using var process = System.Diagnostics.Process.GetProcessById(id);
        return process.TotalProcessorTime.TotalMicroseconds;
    }

    private static double ResidentMib(int id) =>
        double.Parse(
            File.ReadLines($"/proc/{id}/status")
                .Single(static line => line.StartsWith("VmRSS:", StringComparison.Ordinal))[6..^2],
            CultureInfo.InvariantCulture
        ) / 1024;
}
