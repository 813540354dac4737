using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Rum.Bench;

/// <summary>One thread fills and scans an array of which a quarter is local (bench/array.c).</summary>
internal static class ArraySteps
{
    private const int Mib = 1200,
        CacheMib = Mib / 4,
        LocalMib = 240,
        LargeMib = 12_000;

    // The silo's 13 GiB, the local quarter, and the runtimes.
    private const int LargeNeedsMib = 17 << 10;

    private const string SmallScan = "large-array.scan.1200",
        LargeScan = "large-array.scan.12000",
        SmallPager = "large-array.pager.1200",
        LargePager = "large-array.pager.12000";

    private static readonly string[] VariantNames = ["blocks", "run", "alloc", "dotnet", "chunks"];
    private static readonly string[] LocalNames =
    [
        "local-array.floats",
        "local-array.scan",
        "local-array.copies",
        "local-array.indexer",
    ];
    private static readonly ConditionalWeakTable<BenchServer, object> WarmSilos = [];

    public static BenchStep Step() =>
        new([.. VariantNames.SelectMany(FiguresOf)], StepTools.FreeOnly, 1, Measure)
        {
            Of = static name =>
                name.Split('.') switch
                {
                    [_, var phase, "chunks"] => $"array.{phase}.alloc",
                    [_, var phase, not "blocks"] => $"array.{phase}.blocks",
                    _ => null,
                },
            RatioOfRates = true,
        };

    public static BenchStep LargeStep() =>
        new([SmallScan, LargeScan, SmallPager, LargePager], StepTools.FreeOnly, 1, MeasureLarge)
        {
            Of = static name => name == LargeScan ? SmallScan : null,
            RatioOfRates = true,
            OnlyByName = true,
            Missing = static () =>
                ReadMib("/proc/meminfo", "MemAvailable:") < LargeNeedsMib
                    ? $"it needs {LargeNeedsMib >> 10} GiB of free memory"
                    : MemoryCgroup.WhyNot(),
        };

    public static BenchStep LocalStep() =>
        new(LocalNames, StepTools.FreeOnly, 1, MeasureLocal)
        {
            // Each second figure is compared with the one before it.
            Of = static name => Array.IndexOf(LocalNames, name) is var at && at % 2 == 1 ? LocalNames[at - 1] : null,
            RatioOfRates = true,
        };

    private static RumVariant Loopback => Variants.Find(Variants.Rum)!;

    private static Dictionary<string, Sample> MeasureLocal(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server(Loopback.SiloKind, layout);
        JsonElement rates = context.Run(new BenchProgram(Client(context, silo, "--chunks", LocalMib)))[^1];
        return LocalNames.ToDictionary(
            static name => name,
            name => Sample.OfLaps([new Sample(0, 0, rates.GetProperty(name.Split('.')[1]).GetDouble(), 0, 0)])
        );
    }

    private static string[] Client(BenchContext context, BenchServer silo, string loops, int mib) =>
        [
            .. On(silo, [context.Server("rum-bench"), "client", loops, "--machines", silo.MachinesFile]),
            .. (string[])["--mib", $"{mib}", "--cache-mib", $"{CacheMib}"],
        ];

    private static string[] FiguresOf(string variant) => [$"array.fill.{variant}", $"array.scan.{variant}"];

    private static Dictionary<string, Sample> Measure(BenchContext context, BenchLayout layout)
    {
        string? noCgroups = MemoryCgroup.WhyNot();
        context.StopServersOfOtherKinds(Loopback.SiloKind);
        using var warm = new JobSilo(context, Loopback);
        BenchServer silo = warm.Server;
        string[] alloc = [$"RUM_CACHE={CacheMib}M", context.Program("array"), $"{Mib}", "rum_alloc"];
        string? noBlocks = Environment.IsPrivilegedProcess ? BlockPager.WhyNot() : "it needs root";
        // It runs to the end: a hypervisor that reclaims its memory would disturb the next variant.
        using BlockPager? blocks = noBlocks is null ? new BlockPager(context) : null;
        Dictionary<string, Sample> samples = [];
        foreach (string variant in VariantNames.Where(one => FiguresOf(one).Any(context.Wants)))
        {
            string? why = variant switch
            {
                "blocks" => noBlocks,
                "run" => noCgroups,
                _ => null,
            };
            if (why is not null)
            {
                context.Notes.Add($"not measured: array.*.{variant}: {why}");
                continue;
            }
            // The silo returns idle memory to the kernel, while the block server touches all of its own in advance.
            if (variant != "blocks")
                _ = Run(context, On(silo, alloc));
            Result result = variant switch
            {
                "blocks" => OnBlocks(context, blocks!),
                "run" => UnderRumRun(context, silo, Mib),
                "alloc" => Run(context, On(silo, alloc), countsForeign: true),
                "chunks" => Run(context, Client(context, silo, "--chunks", Mib), countsForeign: true),
                _ => Run(context, Client(context, silo, "--array", Mib), countsForeign: true),
            };
            string[] names = FiguresOf(variant);
            (samples[names[0]], samples[names[1]]) = (result.Fill, result.Scan);
        }
        return samples;
    }

    private static Dictionary<string, Sample> MeasureLarge(BenchContext context, BenchLayout layout)
    {
        BenchServer silo = context.Server("silo.sealed.huge", layout);
        if (WarmSilos.TryAdd(silo, silo.Kind))
            _ = UnderRumRun(context, silo, LargeMib);
        Result small = UnderRumRun(context, silo, Mib),
            large = UnderRumRun(context, silo, LargeMib);
        return new()
        {
            [SmallScan] = small.Scan,
            [LargeScan] = large.Scan,
            [SmallPager] = new() { Mib = small.PagerMib },
            [LargePager] = new() { Mib = large.PagerMib },
        };
    }

    private static Result OnBlocks(BenchContext context, BlockPager pager)
    {
        Result With(int kib) => Run(context, [.. pager.Launcher(kib, CacheMib), context.Program("array"), $"{Mib}"]);
        static Sample Faster(Sample one, Sample other) => one.OpsPerSecond > other.OpsPerSecond ? one : other;
        Result small = With(256),
            large = With(2048);
        return new(Faster(small.Fill, large.Fill), Faster(small.Scan, large.Scan));
    }

    private static Result UnderRumRun(BenchContext context, BenchServer silo, int mib)
    {
        using var cgroup = new MemoryCgroup(((long)mib << 20) / 4, maySwap: false);
        string[] command =
        [
            .. (string[])["sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", cgroup.ProcessesFile],
            .. On(silo, [context.Server("rum"), "run", "--require", "--", context.Program("array"), $"{mib}"]),
        ];
        Task<Result> run = Task.Run(() => Run(context, command));
        double peak = 0;
        for (; !run.IsCompleted; Thread.Sleep(100))
            peak = Math.Max(peak, File.ReadLines(cgroup.ProcessesFile).Sum(process => ReadPagerMib(process)));
        // Removing the cgroup would kill the pager before it has released the capacity that the next run needs.
        _ = SpinWait.SpinUntil(() => File.ReadAllText(cgroup.ProcessesFile).Length == 0, TimeSpan.FromSeconds(30));
        return run.GetAwaiter().GetResult() with { PagerMib = peak };
    }

    private static string[] On(BenchServer silo, string[] command) =>
        ["env", $"RUM_MACHINES={silo.MachinesFile}", $"RUM_KEY_FILE={silo.KeyFile}", "RUM_TRANSPORT=udp", .. command];

    // The CPU time of rum-pager and of the block server would count as foreign, so their runs ignore that.
    private static Result Run(BenchContext context, string[] command, bool countsForeign = false)
    {
        CpuAccount before = CpuAccount.Now(context.ServerProcessIds, withChildren: true);
        JsonElement rates = context.Run(new BenchProgram(command))[^1];
        (double steal, double foreign) = CpuAccount.Now(context.ServerProcessIds, withChildren: true).Since(before);
        Sample Of(string phase) =>
            Sample.OfLaps([new Sample(0, 0, rates.GetProperty(phase).GetDouble(), steal, countsForeign ? foreign : 0)]);
        return new(Of("fill"), Of("scan"));
    }

    private static double ReadPagerMib(string process)
    {
        try
        {
            bool isPager = File.ReadAllText($"/proc/{process}/comm") == "rum-pager\n";
            return isPager ? ReadMib($"/proc/{process}/status", "RssAnon:") : 0;
        }
        catch (IOException)
        {
            // It has exited since it was listed.
            return 0;
        }
    }

    private static double ReadMib(string file, string label) =>
        File.ReadLines(file)
            .Where(line => line.StartsWith(label, StringComparison.Ordinal))
            .Sum(line => double.Parse(line[label.Length..^"kB".Length], CultureInfo.InvariantCulture) / 1024);

    private sealed record Result(Sample Fill, Sample Scan, double PagerMib = 0);
}
