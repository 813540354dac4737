using System.Text.Json;
using static Rum.Bench.NetworkSteps;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>Links that are narrow or long. Packets are segmented in software, so that queues count each.</summary>
internal static class CongestionSteps
{
    private const int Silos = 8,
        LapMs = 2_000,
        PacketsPerPage = 4;
    private const string Narrow = "narrow.1500.soft.veth",
        Far = "far.1500.soft",
        Tcp = "net.narrow.tcp",
        Scan = "net.narrow.scan",
        Packets = "net.narrow.packets",
        Resent = "net.narrow.resent",
        SharedTcp = "net.shared.tcp",
        SharedScan = "net.shared.scan",
        OneThread = "net.far.1",
        Threads = "net.far.16";

    public static IEnumerable<BenchStep> All() =>
        [
            new([Tcp, Scan, Packets, Resent, SharedTcp, SharedScan], NetworkOnly, 1, ThroughOneQueue)
            {
                Of = static name =>
                    name switch
                    {
                        Tcp or Packets => null,
                        Resent => Packets,
                        _ => Tcp,
                    },
                RatioOfRates = true,
            },
            new([OneThread, Threads], NetworkOnly, 1, WithDelay)
            {
                Of = static name => name == Threads ? OneThread : null,
                RatioOfRates = true,
            },
        ];

    /// <summary>
    /// Eight silos answer one program through 1 Gbit/s with a queue of 64 KiB: TCP alone, RUM alone, and both at once.
    /// </summary>
    private static Dictionary<string, Sample> ThroughOneQueue(BenchContext context, BenchLayout layout)
    {
        context.StopServers();
        BenchWire wire = context.WireOf(Narrow);
        using BenchCluster silos = BenchCluster.Start(Silos, "udp", layout.ServerCpu(), memory: "256M", wire: wire);
        wire.LimitToProgram("1gbit", 64 << 10);
        using var rum = new LapRunner(context, Gather(context, wire, silos));
        using var tcp = new LapRunner(context, Bare(context, wire, "stream", "--ms", Text(LapMs)));
        // Not counted: it warms up.
        _ = rum.Next();
        Sample tcpAlone = tcp.Next();
        long before = wire.PacketsOfferedToProgram();
        rum.Begin();
        JsonElement printed = rum.End();
        double offered = wire.PacketsOfferedToProgram() - before,
            needed = printed.GetProperty("fetched").GetDouble() * PacketsPerPage;
        Sample alone = BenchContext.ToSample(printed);
        rum.Begin();
        Sample sharedTcp = tcp.Next(),
            sharedScan = BenchContext.ToSample(rum.End());
        Sample Rate(double packets) => new(0, 0, packets * 1000 / LapMs, alone.StealPct, alone.ForeignPct);
        return new()
        {
            [Tcp] = tcpAlone,
            [Scan] = alone,
            [Packets] = Rate(offered),
            [Resent] = Rate(offered - needed),
            // Each counts the other as a foreign process.
            [SharedTcp] = sharedTcp with { ForeignPct = 0 },
            [SharedScan] = sharedScan with { ForeignPct = 0 },
        };
    }

    /// <summary>A thread for each silo scans a segment there.</summary>
    private static BenchProgram Gather(BenchContext context, BenchWire wire, BenchCluster silos) =>
        new(
            [
                .. wire.AtProgram,
                context.Program("fault"),
                .. (string[])["--pattern", "scan", "--mib", "32", "--ms", Text(LapMs), "--cpu", "0"],
                .. (string[])["--threads", Text(Silos), "--peers", silos.ProcessIds],
                "--silos",
                string.Join(',', Enumerable.Range(0, Silos).Select(silos.Endpoint)),
            ],
            ("RUM_MACHINES", silos.MachinesFile),
            ("RUM_KEY_FILE", silos.KeyFile),
            ("RUM_TRANSPORT", "udp"),
            ("RUM_CACHE", "32M")
        );

    /// <summary>Random reads with 200 us added to each round trip.</summary>
    private static IReadOnlyDictionary<string, Sample> WithDelay(BenchContext context, BenchLayout layout)
    {
        context.StopServers();
        BenchWire wire = context.WireOf($"silo.sealed.{Far}.veth");
        using BenchLoad relay = BenchLoad.Start(
            "taskset",
            ["-c", "1", .. wire.AtMiddle, context.Program("link"), "relay", .. BenchWire.MiddleFaces, "100"]
        );
        BenchProgram Reads(int threads)
        {
            BenchProgram program = Faults(context, layout, Far, "read", 600 * threads, threads);
            string peers = $"{SiloAt(context, layout, Far).ProcessId},{relay.ProcessId}";
            return program with { Command = [.. program.Command, "--peers", peers] };
        }
        return BenchTurns.Take(context, [(OneThread, () => Reads(1)), (Threads, () => Reads(16))]);
    }
}
