using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>Files on remote memory, beside what the transport alone does with the same pages.</summary>
internal static class FileSteps
{
    // As many as round trips are measured with.
    private const int FileMib = 16;

    public static IEnumerable<BenchStep> All()
    {
        foreach (string transport in Transports)
        {
            yield return FileStep(
                $"file.read.{transport}",
                $"rtt.{transport}",
                transport,
                ["--mib", Text(FileMib)],
                200_000
            );
            yield return FileStep(
                $"file.read.{transport}.32",
                $"rtt.{transport}.32",
                transport,
                ["--mib", Text(FileMib), "--depth", "32"],
                600_000,
                rates: true
            );
        }
        // A gibibyte in pieces of a mebibyte; the rate is in pages.
        foreach (string transport in Transports)
            yield return FileStep(
                $"file.write.{transport}.1m",
                "memcpy",
                transport,
                ["--mib", "256", "--write", "--bytes", "1048576"],
                1_024,
                rates: true
            );
    }

    private static BenchStep FileStep(
        string name,
        string of,
        string transport,
        string[] arguments,
        int operations,
        bool rates = false
    ) => new([name], SplitOnly, 1, (context, layout) =>
        {
            BenchServer silo = context.Server("silo", layout);
            string[] cpu = layout.ProgramCpu() is int number ? ["--cpu", Text(number)] : [];
            return new Dictionary<string, Sample>
            {
                [name] = BenchContext.ToSample(
                    context.RunProgram(
                        context.Program("file"),
                        [
                            .. arguments,
                            .. cpu,
                            "--ops",
                            Text(context.Quick ? operations / 4 : operations),
                            "--peers",
                            Text(silo.ProcessId),
                        ],
                        ("RUM_MACHINES", silo.MachinesFile),
                        ("RUM_TRANSPORT", transport),
                        ("RUM_CACHE", "1M")
                    )[^1]
                ),
            };
        }) { Of = _ => of, RatioOfRates = rates };
}
