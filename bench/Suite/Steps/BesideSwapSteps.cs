using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// Unchanged programs by turns on local memory, on swap on disk, and under <c>rum run</c> without options, over UDP
/// with keys. Swap and RUM get the same cgroup limit.
/// </summary>
internal static partial class BesideSwapSteps
{
    private const string Local = ".local",
        Peak = ".peak",
        Swap = ".swap",
        Rum = ".rum",
        RumToSwap = ".rum-to-swap";

    private const long ForkLimitBytes = 256L << 20;

    private static readonly ConditionalWeakTable<BenchContext, Dictionary<Workload, PreparedWorkload>> Prepared = [];
    private static readonly ConditionalWeakTable<BenchServer, object> WarmSilos = [];

    public static IEnumerable<BenchStep> All() =>
        [
            .. Workload.Programs.SelectMany(static one => (BenchStep[])[Limited(one, 50), Limited(one, 25), Fits(one)]),
            Fork(),
        ];

    private static BenchStep Limited(Workload workload, int percent)
    {
        string name = $"beside-swap.{workload.Name}.{percent}";
        return new(
            [name + Local, name + Peak, name + Swap, name + Rum, name + RumToSwap],
            FreeOnly,
            1,
            (context, layout) =>
            {
                PreparedWorkload program = Prepare(context, workload);
                long limit = program.PeakBytes * percent / 100;
                BenchServer silo = WarmSilo(context, layout);
                Sample local = program.Run(),
                    swap = OnSwap(context, program, limit),
                    rum = OnRum(program, limit, silo);
                return new Dictionary<string, Sample>
                {
                    [name + Local] = local,
                    [name + Peak] = new() { Mib = program.PeakBytes / (double)(1 << 20) },
                    [name + Swap] = swap,
                    [name + Rum] = rum,
                    [name + RumToSwap] = rum,
                };
            }
        )
        {
            Of = figure =>
                figure[name.Length..] switch
                {
                    Swap or Rum => name + Local,
                    RumToSwap => name + Swap,
                    _ => null,
                },
            RatioOfRates = true,
            Missing = () => WhyNot(workload),
        };
    }

    private static BenchStep Fits(Workload workload) =>
        BesideLocal($"beside-swap.{workload.Name}.fits", workload, static (program, silo) =>
            (program.Run(), program.Run(silo: silo))
        );

    private static BenchStep Fork() =>
        BesideLocal("beside-swap.fork", Workload.Fork, static (program, silo) =>
            (program.Run(measure: ForkTime), OnRum(program, ForkLimitBytes, silo, ForkTime))
        );

    private static BenchStep BesideLocal(
        string name,
        Workload workload,
        Func<PreparedWorkload, BenchServer, (Sample Local, Sample Rum)> turns
    ) => new([name + Local, name + Rum], FreeOnly, 1, (context, layout) =>
        {
            (Sample local, Sample rum) = turns(Prepare(context, workload), WarmSilo(context, layout));
            return new Dictionary<string, Sample> { [name + Local] = local, [name + Rum] = rum };
        }) { Of = figure => figure == name + Rum ? name + Local : null, Missing = () => WhyNot(workload) };

    private static string? WhyNot(Workload workload) => workload.Missing() ?? MemoryCgroup.WhyNot();

    private static Sample OnSwap(BenchContext context, PreparedWorkload program, long limit)
    {
        using var file = new SwapFile(context);
        using var cgroup = new MemoryCgroup(limit, maySwap: true);
        // Kernel threads that swap are no disturbance. The runs before and after detect a real one.
        return program.Run(cgroup) with { ForeignPct = 0 };
    }

    private static Sample OnRum(
        PreparedWorkload program,
        long limit,
        BenchServer silo,
        Func<WorkloadRun, Sample>? measure = null
    )
    {
        using var cgroup = new MemoryCgroup(limit, maySwap: false);
        // Nor is the pager, which is not the program's child.
        return program.Run(cgroup, silo, measure) with { ForeignPct = 0 };
    }

    private static Sample ForkTime(WorkloadRun run)
    {
        double us = double.Parse(MedianLine().Match(run.Errors).Groups[1].Value, CultureInfo.InvariantCulture);
        return run.Elapsed with { P50Us = us, OpsPerSecond = 1e6 / us };
    }

    private static PreparedWorkload Prepare(BenchContext context, Workload workload)
    {
        Dictionary<Workload, PreparedWorkload> prepared = Prepared.GetOrCreateValue(context);
        if (!prepared.TryGetValue(workload, out PreparedWorkload? program))
            prepared[workload] = program = new PreparedWorkload(context, workload);
        return program;
    }

    // A new silo has not compiled its code yet.
    private static BenchServer WarmSilo(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server("silo.sealed.large", layout);
        if (WarmSilos.TryAdd(silo, silo.Kind))
            context.Run(
                PagePrograms.FaultProgram(
                    context,
                    layout,
                    "write",
                    "udp",
                    1,
                    PagePrograms.Handler,
                    50_000,
                    (silo, Text(silo.ProcessId))
                )
            );
        return silo;
    }

    [GeneratedRegex(@"median: (\d+) us")]
    private static partial Regex MedianLine();
}
