using System.Text.Json;

namespace Rum.Bench;

/// <summary>
/// The CPU time for a page in RUM's threads of a job with four workers, by turns with the build that
/// <c>--against</c> names. The busiest thread bounds the job's rate on a machine with many CPUs.
/// </summary>
internal static class WorkerSteps
{
    public const string Group = "workers";

    private const string OfOther = ".other";

    private static readonly Workload Scan = new("scan", ["./scan"], ("gcc", "gcc"));
    private static readonly string[] Threads = ["busiest", "all"];

    public static BenchStep Step() =>
        new(
            [.. Threads.SelectMany(static one => (string[])[$"{Group}.{one}{OfOther}", $"{Group}.{one}"])],
            StepTools.FreeOnly,
            1,
            Run
        )
        {
            Of = static name => name.EndsWith(OfOther, StringComparison.Ordinal) ? null : name + OfOther,
            Missing = static () => Scan.Missing() ?? NetworkSteps.Missing(),
        };

    private static Dictionary<string, Sample> Run(BenchContext context, BenchLayout layout)
    {
        string directory = Scan.Prepare(context);
        context.StopServersOfOtherKinds(Variants.Find(Variants.Network)!.SiloKind);
        Dictionary<string, Sample> samples = [];
        if (context.OtherBuild is not null)
            Measure(Variants.OtherNetwork, OfOther);
        Measure(Variants.Network, "");
        return samples;

        void Measure(string variant, string suffix)
        {
            using var silo = new JobSilo(context, Variants.Find(variant)!);
            JsonElement printed = context.RunProgram(
                "env",
                ["-C", directory, .. silo.RumRun, "--require", "--cache", "512M", "--", .. Scan.Command],
                ("RUM_WORKERS", "4")
            )[^1];
            foreach (string threads in Threads)
                samples[$"{Group}.{threads}{suffix}"] = new() { P50Us = printed.GetProperty(threads).GetDouble() };
        }
    }
}
