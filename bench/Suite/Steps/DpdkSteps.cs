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
        [
            .. OverDpdk(Vhost, NoDpdk),
            .. OverDpdk(Packet, static () => NoDpdk() ?? BenchWire.Missing()),
            Losses() with
            {
                Missing = static () =>
                    NoDpdk() ?? BenchWire.Missing() ?? (OnPath("nft") ? null : "nft is not installed"),
            },
            Fairness() with
            {
                Missing = NoDpdk,
            },
        ];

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

    public static BenchProgram BareLoop(BenchContext context, BenchLayout layout, string way, int depth, int rounds)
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

    private const int LossRounds = 50_000;

    /// <summary>Frames lost on their way, in each direction by so many in a thousand.</summary>
    private static BenchStep Losses()
    {
        int[] shares = [0, 1, 10, 50];
        string[] names =
        [
            .. shares.Select(share => $"loss.fault.{share}"),
            .. shares.Select(share => $"loss.rtt.32.{share}"),
        ];
        return new BenchStep(names, SplitOnly, 1, (context, layout) =>
        {
            var samples = new Dictionary<string, Sample>();
            foreach (int share in shares)
            {
                context.WireOf(ServerOf(Lossy)).Lose(share);
                samples[$"loss.fault.{share}"] = RunFault(context, layout, "read", Lossy, 1, Handler, LossRounds);
                samples[$"loss.rtt.32.{share}"] = RunRoundTrip(context, layout, Lossy, 32, LossRounds);
            }
            context.WireOf(ServerOf(Lossy)).Lose(0);
            return samples;
        }) { Of = Lossless, RatioOfRates = true };

        static string? Lossless(string name) =>
            name.EndsWith(".0", StringComparison.Ordinal) ? null : name[..(name.LastIndexOf('.') + 1)] + "0";
    }

    /// <summary>
    /// Eight programs on one CPU, each on a port of its own of one silo on the other: the slowest and the fastest of
    /// them.
    /// </summary>
    private static BenchStep Fairness() => new(["fair.slowest", "fair.fastest"], SplitOnly, 1, (context, layout) =>
        {
            BenchServer silo = context.Server("silo.eight.vhost", layout);
            string command =
                $"'{context.Program("fault")}' --pattern read --mib 32 --ops "
                + $"{Text(context.Quick ? 10_000 : 40_000)} --threads 1 --cpu "
                + $"{layout.ProgramCpu()} --peers {silo.ProcessId}";
            string all =
                string.Concat(
                    Enumerable.Range(0, BenchDevices.Ports).Select(i => $"RUM_DPDK='{silo.DpdkOf(i)}' {command} & ")
                ) + "wait";
            Sample[] each =
            [
                .. context
                    .RunProgram(
                        "/bin/sh",
                        ["-c", all],
                        ("RUM_MACHINES", silo.MachinesFile),
                        ("RUM_TRANSPORT", "dpdk"),
                        ("RUM_CACHE", "4M")
                    )
                    .Select(BenchContext.ToSample)
                    .OrderBy(sample => sample.OpsPerSecond),
            ];
            if (each.Length != BenchDevices.Ports)
                throw new BenchException($"{each.Length} of {BenchDevices.Ports} programs finished");
            // To each of them the others are foreign.
            return new Dictionary<string, Sample>
            {
                ["fair.slowest"] = each[0] with { ForeignPct = 0 },
                ["fair.fastest"] = each[^1] with { ForeignPct = 0 },
            };
        }) { Of = name => name == "fair.fastest" ? "fair.slowest" : null, RatioOfRates = true };

    public static string? NoDpdk()
    {
        CheckResult library = HostCheck.Library();
        return library.State == CheckState.Good ? null : library.Found;
    }
}
