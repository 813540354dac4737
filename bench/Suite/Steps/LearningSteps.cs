using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// Silos that learn: two that both hold everything, so that it is known what one of them has to copy, against what the
/// transport can carry: reads of pages that are in the silos, 32 at a time. By themselves, all on one CPU (split) and
/// where the scheduler puts them (free), since two ends that have a CPU each are what the reads are measured with; and
/// beside a program whose faults shouldn't notice.
/// </summary>
internal static class LearningSteps
{
    public static IEnumerable<BenchStep> All() =>
        [
            new(
                ["cluster.learning.bulk", "cluster.learning.alone"],
                [BenchLayout.Split, BenchLayout.Free],
                1,
                RunLearningAlone
            )
            {
                Of = static name => name is "cluster.learning.alone" ? "cluster.learning.bulk" : null,
                RatioOfRates = true,
            },
            new(
                ["cluster.learning.fault.without", "cluster.learning.fault", "cluster.learning"],
                SplitOnly,
                1,
                RunLearningUnderLoad
            )
            {
                Of = static name => name is "cluster.learning" ? "cluster.learning.bulk" : null,
                RatioOfRates = true,
            },
        ];

    private static Dictionary<string, Sample> RunLearningAlone(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silos = BenchCluster.Start(2, "udp", layout.ServerCpu(), memory: "2G");
        using var events = new ClusterEvents(silos);
        events.FillAsync().GetAwaiter().GetResult();
        Sample bulk = BenchContext.ToSample(
            context.RunRum(
                layout,
                [
                    "bench",
                    "round-trip",
                    "--machines",
                    silos.MachinesFile,
                    "--transport",
                    "udp",
                    "--depth",
                    "32",
                    "--ops",
                    "200000",
                    "--peers",
                    silos.ProcessIds,
                ]
            )[^1]
        );
        return new()
        {
            ["cluster.learning.bulk"] = bulk,
            ["cluster.learning.alone"] = events.LearnAsync(context.Quick ? 3 : 9).GetAwaiter().GetResult(),
        };
    }

    // The program's faults are half of them reads and half writes; what matters of them is the 99th of a hundred.
    private static Dictionary<string, Sample> RunLearningUnderLoad(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silos = BenchCluster.Start(2, "udp", layout.ServerCpu(), memory: "2G");
        using var events = new ClusterEvents(silos);
        events.FillAsync().GetAwaiter().GetResult();
        Sample Faults() =>
            BenchContext.ToSample(
                context.RunProgram(
                    context.Program("fault"),
                    [
                        "--pattern",
                        "mixed",
                        "--mib",
                        "64",
                        "--ops",
                        context.Quick ? "100000" : "300000",
                        "--cpu",
                        Text(layout.ProgramCpu() ?? 0),
                        "--peers",
                        silos.ProcessIds,
                    ],
                    ("RUM_MACHINES", silos.MachinesFile),
                    ("RUM_TRANSPORT", "udp"),
                    ("RUM_COPIES", "2"),
                    ("RUM_CACHE", "8M")
                )[^1]
            );

        Sample without = Faults();
        Task<Sample> learning = events.LearnAsync();
        Sample beside;
        try
        {
            beside = Faults();
        }
        finally
        {
            events.Enough();
        }
        Sample learned = learning.GetAwaiter().GetResult();
        return new()
        {
            ["cluster.learning.fault.without"] = without,
            ["cluster.learning.fault"] = beside,
            ["cluster.learning"] = learned with { StealPct = beside.StealPct, ForeignPct = beside.ForeignPct },
        };
    }
}
