using static Rum.Bench.PagePrograms;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// The network layout: a program and a silo with keys in two network namespaces, by turns with their baselines. A link
/// is named by its MTU, and "soft" if packets are segmented in software.
/// </summary>
internal static class NetworkSteps
{
    public const string Shm = "shm";

    public static readonly BenchLayout[] NetworkOnly = [BenchLayout.Network];

    private static readonly string[] Links = ["1500", "9000", "1500.soft", "9000.soft"];

    public static IEnumerable<BenchStep> All()
    {
        BenchStep[] steps =
        [
            .. Links.Select(Latency),
            .. Links.Select(Throughput),
            AgainstShm("scan", "scan", 100_000),
            AgainstShm("writeback", "store", 50_000),
            AgainstShm("blend", "blend", 25_000),
            Redis("1500"),
            .. ProgramSteps.OverLinks(["1500", "9000"]),
            .. CongestionSteps.All(),
        ];
        return steps.Select(static step => step with { Missing = () => Missing() ?? step.Missing() });
    }

    /// <summary>The silo with keys at the far end of a link, or beside the program for <see cref="Shm"/>.</summary>
    public static BenchServer SiloAt(BenchContext context, BenchLayout layout, string link) =>
        context.Server(link == Shm ? "silo.sealed" : $"silo.sealed.{link}.veth", layout, beside: true);

    /// <summary>bench/link.c with its server at the silo's end of a wire.</summary>
    public static BenchProgram Bare(BenchContext context, BenchWire wire, params string[] arguments) =>
        new([
            .. wire.AtProgram,
            context.Program("link"),
            .. arguments,
            "--server-net",
            wire.SiloNet,
            "--address",
            BenchWire.SiloAddress,
            "--mtu",
            Text(wire.Settings.Mtu),
            "--cpu",
            "0",
            "--server-cpu",
            "1",
        ]);

    public static BenchProgram Faults(
        BenchContext context,
        BenchLayout layout,
        string link,
        string pattern,
        int touches,
        int threads = 1
    )
    {
        BenchServer silo = SiloAt(context, layout, link);
        string transport = link == Shm ? Shm : "udp";
        return FaultProgram(
            context,
            layout,
            pattern,
            transport,
            threads,
            Handler,
            touches,
            (silo, Text(silo.ProcessId))
        );
    }

    public static string? Missing() => BenchWire.Missing() ?? Lacking("ethtool") ?? Lacking("tc");

    private static string? Lacking(string program) => OnPath(program) ? null : $"{program} is not installed";

    /// <summary>A read fault against the pager's own cost plus a bare round trip, which is the baseline.</summary>
    private static BenchStep Latency(string link)
    {
        const int Touches = 8_000;
        string pager = $"net.pager.{link}",
            udp = $"net.udp.{link}",
            tcp = $"net.tcp.{link}",
            baseline = $"net.baseline.{link}",
            fault = $"net.fault.{link}";
        return new([pager, udp, tcp, baseline, fault], NetworkOnly, 1, (context, layout) =>
        {
            context.StopServers();
            BenchServer silo = SiloAt(context, layout, link);
            BenchWire wire = context.WireOf(silo.Kind);
            var samples = new Dictionary<string, Sample>(
                BenchTurns.Take(
                    context,
                    [
                        (pager, () => FaultProgram(context, layout, "read", "floor", 1, Handler, Touches, (silo, "0"))),
                        (udp, () => Bare(context, wire, "udp", "--ms", "100")),
                        (tcp, () => Bare(context, wire, "tcp", "--ms", "100")),
                        (fault, () => Faults(context, layout, link, "read", Touches)),
                    ]
                )
            );
            samples[baseline] = Sample.OfLaps([
                .. samples[pager]
                    .Laps!.Zip(samples[udp].Laps!, static (own, wire) =>
                        own with
                        {
                            P50Us = own.P50Us + wire.P50Us,
                            P99Us = 0,
                            OpsPerSecond = 0,
                        }
                    ),
            ]);
            return samples;
        }) { Of = name => name == fault ? baseline : null };
    }

    private static BenchStep Throughput(string link)
    {
        string udp = $"net.udp.32.{link}",
            tcp = $"net.tcp.32.{link}";
        return new([udp, tcp], NetworkOnly, 1, (context, _) =>
        {
            context.StopServers();
            BenchWire wire = context.WireOf($"bare.{link}.veth");
            Func<BenchProgram> Over(string protocol) =>
                () => Bare(context, wire, protocol, "--pages", "32", "--ms", "100");
            return BenchTurns.Take(context, [(udp, Over("udp")), (tcp, Over("tcp"))]);
        }) { Of = name => name == tcp ? udp : null, RatioOfRates = true };
    }

    private static BenchStep AgainstShm(string name, string pattern, int touches)
    {
        string[] links = [Shm, .. Links];
        string Figure(string link) => $"net.{name}.{link}";
        return new([.. links.Select(Figure)], NetworkOnly, 1, (context, layout) =>
            BenchTurns.Take(
                context,
                [
                    .. links.Select(link =>
                        (Figure(link), (Func<BenchProgram>)(() => Faults(context, layout, link, pattern, touches)))
                    ),
                ]
            )
        )
        {
            Of = figure => figure == Figure(Shm) ? null : Figure(Shm),
            RatioOfRates = true,
        };
    }

    private static BenchStep Redis(string link) => Single($"net.redis.{link}", (context, layout) =>
        {
            BenchServer redis = context.Server($"redis.{link}.veth", layout);
            string[] command =
            [
                .. context.At(redis.Kind),
                context.Program("peer"),
                .. (string[])["--protocol", "redis", "--address", BenchWire.SiloAddress, "--port", Text(redis.Port)],
                .. (string[])["--keys", "16384", "--ops", "20000", "--cpu", "0", "--peers", Text(redis.ProcessId)],
            ];
            return BenchContext.ToSample(context.Run(new BenchProgram(command))[^1]);
        }) with { Of = _ => $"net.fault.{link}", Missing = static () => Lacking("redis-server") };

    private static BenchStep Single(string name, Func<BenchContext, BenchLayout, Sample> run) =>
        new([name], NetworkOnly, 1, (context, layout) =>
            new Dictionary<string, Sample> { [name] = run(context, layout) }
        );
}
