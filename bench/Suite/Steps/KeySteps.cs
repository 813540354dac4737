using static Rum.Bench.PagePrograms;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>What keys cost: the same program against a silo with keys and one without, by turns.</summary>
internal static class KeySteps
{
    public static IEnumerable<BenchStep> Sealing() =>
        [
            SealedFaults("fault.read.*", "read", "udp", Pinned),
            SealedFaults("scan.*", "scan", "udp", Pinned) with
            {
                RatioOfRates = true,
            },
            SealedFaults("fault.read.*.shm", "read", "shm", Pinned),
        ];

    public static IEnumerable<BenchStep> SealingOverDpdk(string way) =>
        [
            SealedFaults($"fault.read.*.{way}", "read", way, SplitOnly),
            SealedFaults($"scan.*.{way}", "scan", way, SplitOnly) with
            {
                RatioOfRates = true,
            },
        ];

    private static BenchStep SealedFaults(string name, string pattern, string transport, BenchLayout[] layouts) =>
        BesidePlain(name, transport, layouts, (context, layout, silo) =>
            FaultProgram(
                context,
                layout,
                pattern,
                transport,
                1,
                Handler,
                pattern == "scan" ? 50_000 : 10_000,
                (silo, Text(silo.ProcessId))
            )
        );

    /// <summary>Two figures, with "plain" and "sealed" for the star in the name.</summary>
    private static BenchStep BesidePlain(
        string name,
        string transport,
        BenchLayout[] layouts,
        Func<BenchContext, BenchLayout, BenchServer, BenchProgram> program
    )
    {
        string plain = name.Replace("*", "plain"),
            keyed = name.Replace("*", "sealed"),
            kind = ServerOf(transport);
        return new BenchStep([plain, keyed], layouts, 1, (context, layout) =>
        {
            context.StopServers();
            Func<BenchProgram> Against(string server) =>
                () => program(context, layout, context.Server(server, layout, beside: true));
            return BenchTurns.Take(
                context,
                [(plain, Against(kind)), (keyed, Against(kind.Replace("silo", "silo.sealed")))]
            );
        }) { Of = figure => figure == keyed ? plain : null };
    }
}
