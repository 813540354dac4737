using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>Runs the programs that measure faults and round trips, over any transport.</summary>
internal static class PagePrograms
{
    public const string Handler = "handler";

    public const string Inline = "inline";

    public const string Vhost = "vhost";

    public const string Packet = "packet";

    public const string Veth = "veth";

    // Half a second of faults and more, on a slow machine a few.
    public const int Touches = 40_000;

    public static BenchStep Fault(
        string[] names,
        string pattern,
        string transport,
        BenchLayout[] layouts,
        BenchLayout[] quick,
        string? of,
        int threads = 1,
        bool rates = false,
        string fault = Handler
    ) =>
        new(names, layouts, threads, (context, layout) =>
        {
            Sample sample = RunFault(context, layout, pattern, transport, threads, fault);
            return names.ToDictionary(name => name, _ => sample);
        })
        {
            Of = _ => of,
            RatioOfRates = rates,
            Quick = quick,
        };

    // Against the transport's own silo, unless another one is named with the processes that belong to the measurement.
    public static Sample RunFault(
        BenchContext context,
        BenchLayout layout,
        string pattern,
        string transport,
        int threads,
        string fault,
        int? rounds = null,
        (BenchServer Silo, string Peers)? against = null
    ) =>
        BenchContext.ToSample(
            context.Run(
                FaultProgram(
                    context,
                    layout,
                    pattern,
                    transport,
                    threads,
                    fault,
                    rounds ?? (pattern == "scan" ? 10 : 1) * Touches,
                    against
                )
            )[^1]
        );

    public static BenchProgram FaultProgram(
        BenchContext context,
        BenchLayout layout,
        string pattern,
        string transport,
        int threads,
        string fault,
        int operations,
        (BenchServer Silo, string Peers)? against = null
    )
    {
        BenchServer silo = against?.Silo ?? context.Server(ServerOf(transport), layout);
        List<string> arguments =
        [
            "--pattern",
            pattern,
            "--mib",
            Text(context.Mib),
            "--ops",
            Text(operations),
            "--threads",
            Text(threads),
        ];
        if (layout.ProgramCpu() is int cpu)
            arguments.AddRange(["--cpu", Text(cpu)]);
        arguments.AddRange(["--peers", against?.Peers ?? Text(silo.ProcessId)]);
        return new BenchProgram(
            [.. context.At(silo.Kind), context.Program("fault"), .. arguments],
            ("RUM_MACHINES", silo.MachinesFile),
            ("RUM_TRANSPORT", TransportOf(transport)),
            ("RUM_DPDK", TransportOf(transport) == "dpdk" ? silo.DpdkOfClient : ""),
            ("RUM_FAULT", fault),
            ("RUM_KEY_FILE", silo.KeyFile),
            ("RUM_CACHE", Text(context.CacheMib) + "M")
        );
    }

    public static Sample RunRoundTrip(
        BenchContext context,
        BenchLayout layout,
        string transport,
        int depth,
        int? rounds = null
    ) =>
        BenchContext.ToSample(
            context.Run(
                RoundTripProgram(
                    context,
                    layout,
                    transport,
                    depth,
                    rounds ?? Rounds(context, depth),
                    context.Server(ServerOf(transport), layout)
                )
            )[^1]
        );

    public static BenchProgram RoundTripProgram(
        BenchContext context,
        BenchLayout layout,
        string transport,
        int depth,
        int operations,
        BenchServer silo
    ) =>
        context.Rum(
            context.At(silo.Kind),
            layout,
            [
                "bench",
                "round-trip",
                "--machines",
                silo.MachinesFile,
                "--transport",
                TransportOf(transport),
                "--depth",
                Text(depth),
                "--ops",
                Text(operations),
                "--peers",
                Text(silo.ProcessId),
            ],
            ("RUM_DPDK", TransportOf(transport) == "dpdk" ? silo.DpdkOfClient : ""),
            ("RUM_KEY_FILE", silo.KeyFile)
        );

    // Which server stands at the other end, and what the program is told.
    public static string ServerOf(string transport) =>
        transport switch
        {
            Vhost or Packet or Veth => "silo." + transport,
            _ => "silo",
        };

    private static string TransportOf(string transport) =>
        transport switch
        {
            Vhost or Packet => "dpdk",
            Veth => "udp",
            _ => transport,
        };

    private static int Rounds(BenchContext context, int depth) =>
        (context.Quick ? 50_000 : 200_000) * (depth == 1 ? 1 : 3);
}
