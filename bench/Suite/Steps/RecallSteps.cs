using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// Silos that learn what they had, with nothing else to do: from each other alone, then with a snapshot of it on their
/// disks.
/// </summary>
internal static class RecallSteps
{
    public static IEnumerable<BenchStep> All() =>
        [
            new(["cluster.relearning", "cluster.relearning.recalled"], SplitOnly, 1, RunRecalling)
            {
                Of = static name => name is "cluster.relearning.recalled" ? "cluster.relearning" : null,
                RatioOfRates = true,
            },
        ];

    private static Dictionary<string, Sample> RunRecalling(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silos = BenchCluster.Start(3, "udp", layout.ServerCpu(), council: true, memory: "2G");
        using var events = new ClusterEvents(silos);
        events.FillAsync().GetAwaiter().GetResult();
        Sample Learn()
        {
            CpuAccount before = CpuAccount.Now(silos.ProcessIds);
            // Each silo once: one that is taken for dead again and again is taken back later and later.
            Sample learned = events.LearnAsync(silos.Count).GetAwaiter().GetResult();
            (double steal, double foreign) = CpuAccount.Now(silos.ProcessIds).Since(before);
            return learned with { StealPct = steal, ForeignPct = foreign };
        }

        Sample fetched = Learn();
        events.SaveAsync().GetAwaiter().GetResult();
        return new() { ["cluster.relearning"] = fetched, ["cluster.relearning.recalled"] = Learn() };
    }
}
