using System.Text.Json;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary><c>rum disk</c> against <c>nbdkit memory</c>: fio reads both. Rates are in pages.</summary>
internal static class DiskSteps
{
    private const string Size = "256M";
    private const int PageBytes = 4096;

    private static readonly (string Name, string[] Options)[] s_patterns =
    [
        ("random", ["--rw=randread", "--bs=4k", "--iodepth=1"]),
        ("random.32", ["--rw=randread", "--bs=4k", "--iodepth=32"]),
        ("sequential", ["--rw=read", "--bs=256k", "--iodepth=8"]),
    ];

    public static IEnumerable<BenchStep> All() =>
        [
            new(Names("peer.nbdkit"), FreeOnly, 1, static (context, _) => MeasureNbdkit(context)) { Missing = Missing },
            .. Transports.Select(static transport => new BenchStep(
                Names($"disk.{transport}"),
                FreeOnly,
                1,
                (context, layout) => MeasureDisk(context, layout, transport)
            )
            {
                Of = name => $"peer.nbdkit{name[$"disk.{transport}".Length..]}",
                RatioOfRates = true,
                Missing = Missing,
            }),
        ];

    private static string[] Names(string prefix) => [.. s_patterns.Select(pattern => $"{prefix}.{pattern.Name}")];

    private static string? Missing() =>
        OnPath("fio") && OnPath("nbdkit") ? null : "fio or nbdkit is not installed (apt-get install fio nbdkit)";

    private static Dictionary<string, Sample> MeasureNbdkit(BenchContext context)
    {
        context.StopServers();
        string socket = Path.Combine(context.NewDirectory(), "nbd");
        // It writes its process id when it accepts connections, but has closed its standard output by then.
        using BenchLoad server = BenchLoad.Start(
            "sh",
            ["-c", $"exec nbdkit --foreground --pidfile /dev/fd/3 --unix \"$0\" memory {Size} 3>&1", socket]
        );
        return Measure(context, "peer.nbdkit", socket, Text(server.ProcessId));
    }

    private static Dictionary<string, Sample> MeasureDisk(BenchContext context, BenchLayout layout, string transport)
    {
        BenchServer silo = context.Server("silo.sealed", layout);
        string socket = Path.Combine(context.NewDirectory(), "nbd");
        using BenchLoad server = BenchLoad.Start(
            "env",
            [
                $"RUM_MACHINES={silo.MachinesFile}",
                $"RUM_KEY_FILE={silo.KeyFile}",
                $"RUM_TRANSPORT={transport}",
                context.Server("rum"),
                .. (string[])["disk", "serve", "bench", "--size", Size, "--socket", socket],
            ]
        );
        return Measure(context, $"disk.{transport}", socket, $"{server.ProcessId},{silo.ProcessId}");
    }

    private static Dictionary<string, Sample> Measure(BenchContext context, string prefix, string socket, string peers)
    {
        // Pages that were never written would not travel.
        Fio(context, socket, ["--rw=write", "--bs=256k", "--iodepth=8"]);
        var samples = new Dictionary<string, Sample>();
        foreach ((string name, string[] options) in s_patterns)
        {
            CpuAccount before = CpuAccount.Now(peers, withChildren: true);
            JsonElement read = Fio(
                    context,
                    socket,
                    [.. options, "--time_based", $"--runtime={(context.Quick ? 1 : 2)}"]
                )
                .GetProperty("read");
            (double steal, double foreign) = CpuAccount.Now(peers, withChildren: true).Since(before);
            JsonElement percentiles = read.GetProperty("lat_ns").GetProperty("percentile");
            samples[$"{prefix}.{name}"] = new Sample(
                percentiles.GetProperty("50.000000").GetDouble() / 1000,
                percentiles.GetProperty("99.000000").GetDouble() / 1000,
                read.GetProperty("bw_bytes").GetDouble() / PageBytes,
                steal,
                foreign
            );
        }
        return samples;
    }

    private static JsonElement Fio(BenchContext context, string socket, string[] options)
    {
        string report = $"{socket}.json";
        context.RunProgram(
            "fio",
            [
                .. (string[])["--output-format=json", $"--output={report}", "--name=bench", "--ioengine=nbd"],
                .. (string[])[$"--uri=nbd+unix:///?socket={socket}", $"--size={Size}", "--lat_percentiles=1"],
                .. options,
            ]
        );
        // fio's log messages precede the report.
        string text = File.ReadAllText(report);
        return BenchContext.ParseLine(text[text.IndexOf('{')..]).GetProperty("jobs")[0];
    }
}
