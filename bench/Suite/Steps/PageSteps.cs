using static Rum.Bench.PagePrograms;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>Pages: round trips without the pager, faults, scans.</summary>
internal static class PageSteps
{
    // The probe never gives its CPU away: a silo on the same one would get a slice now and then.
    public static IEnumerable<BenchStep> RoundTrips() =>
        from transport in Transports
        from depth in new[] { 1, 32 }
        select RoundTrip(depth == 1 ? $"rtt.{transport}" : $"rtt.{transport}.{depth}", transport, depth);

    public static IEnumerable<BenchStep> Faults()
    {
        foreach (string transport in Transports)
        {
            yield return Fault([$"fault.read.{transport}"], "read", transport, Everywhere, Pinned, "floor.pager");
            // At one thread a random store is also the figure of eviction: each makes a page leave that was stored to.
            yield return Fault(
                [$"fault.write.{transport}", $"evict.write.{transport}"],
                "write",
                transport,
                Everywhere,
                SplitOnly,
                "floor.pager.write"
            );
        }
        foreach (string transport in Transports)
        {
            yield return Fault(
                [$"fault.read.{transport}.inline"],
                "read",
                transport,
                Everywhere,
                transport == "shm" ? Pinned : [],
                $"fault.read.{transport}",
                rates: true,
                fault: Inline
            );
            yield return Fault(
                [$"fault.write.{transport}.inline", $"evict.write.{transport}.inline"],
                "write",
                transport,
                Everywhere,
                [],
                $"fault.write.{transport}",
                rates: true,
                fault: Inline
            );
        }
        foreach (string transport in Transports)
        {
            foreach (string pattern in new[] { "read", "write" })
            {
                foreach (int threads in new[] { 2, 4 })
                    yield return Fault(
                        [$"fault.{pattern}.{transport}"],
                        pattern,
                        transport,
                        Pinned,
                        [],
                        $"fault.{pattern}.{transport}",
                        threads,
                        rates: true
                    );
            }
        }
    }

    public static IEnumerable<BenchStep> Scans() =>
        Transports.Select(transport =>
            Fault([$"scan.{transport}"], "scan", transport, Everywhere, SplitOnly, "memcpy", rates: true)
        );

    /// <summary>A scan of eight times a cache that is large enough for huge pages, with them and without.</summary>
    public static BenchStep LongScan()
    {
        const int CacheMib = 64,
            Mib = 8 * CacheMib;
        const string Small = "scan.small.shm",
            Huge = "scan.huge.shm";
        return new BenchStep([Small, Huge], Everywhere, 1, (context, layout) =>
        {
            BenchProgram Scan(params string[] more)
            {
                BenchProgram scan = FaultProgram(context, layout, "scan", "shm", 1, Handler, Mib * 256);
                return new(
                    [.. scan.Command, "--mib", Text(Mib), .. more],
                    [.. scan.Environment, ("RUM_CACHE", $"{Text(CacheMib)}M")]
                );
            }
            return BenchTurns.Take(context, [(Small, () => Scan("--small-pages")), (Huge, () => Scan())]);
        }) { Of = figure => figure == Huge ? Small : null, RatioOfRates = true };
    }

    public static BenchStep RoundTrip(string name, string transport, int depth) =>
        new([name], SplitOnly, 1, (context, layout) =>
            new Dictionary<string, Sample> { [name] = RunRoundTrip(context, layout, transport, depth) }
        )
        {
            Quick = depth == 1 ? SplitOnly : [],
        };

    public static IEnumerable<BenchStep> Floors() =>
        [
            new(
                ["kernel.touch", "memcpy", "malloc.64", "malloc.4096", "signal.protection", "signal.accessed"],
                OneOnly,
                1,
                Machine
            )
            {
                Quick = OneOnly,
            },
            Fault(["floor.pager"], "read", "floor", OneOnly, OneOnly, null),
            Fault(["floor.pager.write"], "write", "floor", OneOnly, OneOnly, null),
            Fault(["floor.pager.inline"], "read", "floor", OneOnly, OneOnly, "floor.pager", fault: Inline),
            Fault(["floor.scan"], "scan", "floor", OneOnly, OneOnly, "memcpy", rates: true),
        ];

    private static Dictionary<string, Sample> Machine(BenchContext context, BenchLayout layout) =>
        ByName(context.RunProgram(context.Program("floor"), ["--cpu", Text(layout.ProgramCpu() ?? 0)]));
}
