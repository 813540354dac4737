using System.Text.Json;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>How long a program waits when a silo is killed.</summary>
internal static class FailureSteps
{
    private static readonly string[] StallNames = ["cluster.stall.read", "cluster.stall.write"];

    public static BenchStep Step() => new(StallNames, FreeOnly, 1, RunStalls);

    // The silos that don't lead the council, by turns. The time is the longest of a run: the median and the longest of
    // all runs.
    private static Dictionary<string, Sample> RunStalls(BenchContext context, BenchLayout layout)
    {
        using BenchCluster silos = BenchCluster.Start(3, "udp", null);
        using var events = new ClusterEvents(silos);
        var longest = new List<double>[] { [], [] };
        var rates = new double[2];
        double steal = 0,
            foreign = 0;
        int rounds = context.Quick ? 3 : 7;
        for (int round = 0; round < rounds; round++)
        {
            events.HealedAsync().GetAwaiter().GetResult();
            int victim = 1 + (round % 2);
            List<JsonElement> printed = context.RunProgram(
                context.Program("stall"),
                ["--kill", Text(silos.ProcessId(victim)), "--seconds", "4", "--peers", silos.ProcessIds],
                ("RUM_MACHINES", silos.MachinesFile),
                ("RUM_TRANSPORT", "udp"),
                ("RUM_CACHE", "8M")
            );
            for (int i = 0; i < 2; i++)
            {
                longest[i].Add(printed[i].GetProperty("longest_us").GetDouble());
                Sample sample = BenchContext.ToSample(printed[i]);
                rates[i] += sample.OpsPerSecond / rounds;
                (steal, foreign) = (Math.Max(steal, sample.StealPct), Math.Max(foreign, sample.ForeignPct));
            }
            silos.Restart(victim);
        }
        return Enumerable
            .Range(0, 2)
            .ToDictionary(
                i => StallNames[i],
                i =>
                {
                    longest[i].Sort();
                    return new Sample(longest[i][longest[i].Count / 2], longest[i][^1], rates[i], steal, foreign);
                }
            );
    }
}
