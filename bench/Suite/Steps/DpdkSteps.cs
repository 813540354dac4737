using Rum.FastPath.Drivers.Dpdk;
using static Rum.Bench.PagePrograms;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// DPDK, a CPU for each end: the bare loop in C, our driver alone in the same loop, page client and page server over
/// it, faults. Over vhost, and over packet sockets at the ends of a wire, beside UDP on the same wire.
/// </summary>
internal static class DpdkSteps
{
    private const int StageRounds = 100_000;

    public static IEnumerable<BenchStep> All() =>
        [.. OverDpdk(Vhost, NoDpdk), .. OverDpdk(Packet, static () => NoDpdk() ?? BenchWire.Missing())];

    private static IEnumerable<BenchStep> OverDpdk(string way, Func<string?> missing)
    {
        BenchStep[] steps =
        [
            Loops(way, 1),
            Loops(way, 32) with
            {
                RatioOfRates = true,
            },
            FaultAgainstFloor("read", way),
            Stages(way),
            FaultAgainstFloor("write", way),
            Fault([$"scan.{way}"], "scan", way, SplitOnly, [], "memcpy", rates: true),
            .. KeySteps.SealingOverDpdk(way),
        ];
        return steps.Select(step => step with { Missing = missing });
    }

    /// <summary>
    /// By turns: the bare loop, our driver in its place, page client and page server over it, and on a wire the same
    /// over UDP.
    /// </summary>
    private static BenchStep Loops(string way, int depth)
    {
        string suffix = depth == 1 ? "" : $".{depth}",
            floor = $"floor.dpdk.{way}{suffix}",
            driver = $"driver.{way}{suffix}",
            pages = $"rtt.{way}{suffix}",
            udp = $"rtt.{Veth}{suffix}";
        string[] names = way == Packet ? [floor, driver, pages, udp] : [floor, driver, pages];
        // A fifth of a second each: the processor's time is counted in ticks of 10 ms.
        int rounds = way == Packet ? (depth == 1 ? 25_000 : 50_000) : (depth == 1 ? 100_000 : 200_000);
        return new BenchStep(names, SplitOnly, 1, (context, layout) =>
        {
            context.StopServers();
            BenchProgram OverSilo(string transport) =>
                RoundTripProgram(
                    context,
                    layout,
                    transport,
                    depth,
                    rounds,
                    context.Server(ServerOf(transport), layout, beside: true)
                );
            (string, Func<BenchProgram>)[] takers =
            [
                (floor, () => BareLoop(context, layout, way, depth, rounds)),
                (driver, () => DriverLoop(context, layout, way, depth, rounds)),
                (pages, () => OverSilo(way)),
            ];
            return BenchTurns.Take(context, way == Packet ? [.. takers, (udp, () => OverSilo(Veth))] : takers);
        })
        {
            Of = name =>
                name == driver || (name == pages && (way != Packet || depth == 1)) ? floor
                : name == pages ? udp
                : null,
        };
    }

    private static BenchProgram DriverLoop(BenchContext context, BenchLayout layout, string way, int depth, int rounds)
    {
        BenchServer server = context.Server("driver." + way, layout, beside: true);
        BenchProgram program = context.Rum(
            context.At(server.Kind),
            layout,
            [
                "bench",
                "driver",
                "--dpdk",
                server.DpdkOfClient,
                "--depth",
                Text(depth),
                "--ops",
                Text(rounds),
                "--peers",
                Text(server.ProcessId),
            ]
        );
        return program with { Polling = server };
    }

    private static BenchProgram BareLoop(BenchContext context, BenchLayout layout, string way, int depth, int rounds)
    {
        string kind = "bare." + way,
            directory = context.NewDirectory();
        List<string> command =
        [
            .. context.At(kind),
            context.Program("dpdk"),
            "--server",
            BenchDevices.OfSilo(way, directory),
            "--client",
            BenchDevices.OfProgram(way, directory),
            "--depth",
            Text(depth),
            "--ops",
            Text(rounds),
        ];
        if (BenchServer.NeedsWire(kind))
            command.AddRange(["--server-net", context.WireOf(kind).SiloNet]);
        if (layout.ProgramCpu() is int cpu)
            command.AddRange(["--cpu", Text(cpu)]);
        if (layout.ServerCpu() is int other)
            command.AddRange(["--server-cpu", Text(other)]);
        return new BenchProgram([.. command]);
    }

    /// <summary>Faults over DPDK, by turns with the same program whose pages come from itself.</summary>
    private static BenchStep FaultAgainstFloor(string pattern, string way)
    {
        const int TouchesPerLap = 15_000;
        string fault = $"fault.{pattern}.{way}",
            floor = $"floor.{pattern}.{way}";
        return new BenchStep([floor, fault], SplitOnly, 1, (context, layout) =>
        {
            BenchServer silo = context.Server(ServerOf(way), layout);
            BenchProgram Program(string transport) =>
                FaultProgram(
                    context,
                    layout,
                    pattern,
                    transport,
                    1,
                    Handler,
                    TouchesPerLap,
                    (silo, Text(silo.ProcessId))
                );
            return BenchTurns.Take(context, [(floor, () => Program("floor")), (fault, () => Program(way))]);
        }) { Of = name => name == fault ? floor : null };
    }

    /// <summary>Where the time of a read fault goes: program, pager and silo note the moments.</summary>
    private static BenchStep Stages(string way)
    {
        string prefix = $"stages.{way}.",
            whole = prefix + FaultStages.Whole;
        return new BenchStep([.. FaultStages.Names.Select(name => prefix + name)], SplitOnly, 1, (context, layout) =>
        {
            string kind = "silo.traced." + way;
            // A trace is of one run.
            context.StopServers();
            BenchServer silo = context.Server(kind, layout);
            List<string> command =
            [
                .. context.At(kind),
                context.Program("fault"),
                "--pattern",
                "read",
                "--mib",
                Text(context.Mib),
                "--ops",
                Text(StageRounds),
                "--threads",
                "1",
                "--peers",
                Text(silo.ProcessId),
                "--trace",
                silo.Trace("program"),
            ];
            if (layout.ProgramCpu() is int cpu)
                command.AddRange(["--cpu", Text(cpu)]);
            Sample run = BenchContext.ToSample(
                context.Run(
                    new BenchProgram(
                        [.. command],
                        ("RUM_MACHINES", silo.MachinesFile),
                        ("RUM_TRANSPORT", "dpdk"),
                        ("RUM_DPDK", silo.DpdkOfClient),
                        ("RUM_CACHE", Text(context.CacheMib) + "M")
                    )
                )[^1]
            );
            return FaultStages
                .Of(silo.Trace("program"), silo.Trace("client"), silo.Trace("silo"), run)
                .ToDictionary(one => prefix + one.Key, one => one.Value);
        }) { Of = name => name == whole ? $"fault.read.{way}" : whole };
    }

    public static string? NoDpdk()
    {
        CheckResult library = HostCheck.Library();
        return library.State == CheckState.Good ? null : library.Found;
    }
}
