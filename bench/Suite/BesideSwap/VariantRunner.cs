using System.Runtime.CompilerServices;

namespace Rum.Bench;

/// <summary>Runs a workload in each of the <see cref="Variants"/>.</summary>
/// <param name="context">The benchmark.</param>
/// <param name="program">The workload.</param>
/// <param name="limitBytes">Its local memory, except in the local variant; null for no limit.</param>
internal sealed class VariantRunner(BenchContext context, PreparedWorkload program, long? limitBytes)
{
    public const string SiloKind = "silo.sealed.large";
    private const string NetworkSiloKind = "silo.sealed.large.1500.veth";

    private static readonly ConditionalWeakTable<BenchServer, object> WarmSilos = [];

    // Asked before any silo starts, as MemoryCgroup requires.
    private readonly string? _noCgroups = MemoryCgroup.WhyNot();

    /// <summary>The samples of those that this machine can run.</summary>
    public Dictionary<string, Sample> TakeTurns(string[] variants)
    {
        // Silos start first, so that the turns follow each other closely.
        context.StopServersOfOtherKinds(SiloKind, NetworkSiloKind);
        Dictionary<string, BenchServer> silos = variants
            .Where(variant => variant is Variants.Rum or Variants.Other || Variants.CrossesLink(variant))
            .Where(variant => WhyNot(variant) is null)
            .ToDictionary(static variant => variant, variant => WarmSilo(context, variant));
        Dictionary<string, Sample> samples = [];
        foreach (string variant in variants)
        {
            if (WhyNot(variant) is { } why)
            {
                context.Notes.Add($"not measured: the variant {variant}: {why}");
                continue;
            }
            try
            {
                samples[variant] = variant switch
                {
                    Variants.Local => program.Run([]),
                    Variants.Swap => OnSwap(),
                    Variants.Blocks => OnBlocks(),
                    _ => OnRum(silos[variant]),
                };
            }
            // A baseline that cannot be set up does not take the other results with it.
            catch (BenchException e) when (variant is Variants.Swap or Variants.Blocks && !context.Stopped)
            {
                context.Notes.Add($"not measured: the variant {variant}: {e.Message}");
                samples[variant] = new Sample { Failure = "not measured" };
            }
        }
        return samples;
    }

    private string? WhyNot(string variant) =>
        variant switch
        {
            Variants.Swap => _noCgroups,
            Variants.Network or Variants.OtherNetwork => NetworkSteps.Missing(),
            Variants.Blocks => _noCgroups ?? BlockPager.WhyNot(),
            _ => null,
        };

    private Sample OnSwap()
    {
        using var file = new SwapFile(context);
        var counters = new SwapCounters(file.Device);
        // A hypervisor's work for the swap disk shows as steal time, and repeating the run would not remove it.
        Sample sample = Limited([], maySwap: true) with { StealPct = 0 };
        return sample.Counts is { } counts ? sample with { Counts = counters.AddTo(counts) } : sample;
    }

    private Sample OnBlocks()
    {
        using var pager = new BlockPager(context);
        return Limited(pager.Launcher(program.Workload, limitBytes!.Value));
    }

    private Sample OnRum(BenchServer silo)
    {
        string[] run =
        [
            .. context.At(silo.Kind),
            .. (string[])["env", $"RUM_MACHINES={silo.MachinesFile}", $"RUM_KEY_FILE={silo.KeyFile}"],
            .. (string[])["RUM_TRANSPORT=udp", Path.Combine(silo.Build, "bin", "rum"), "run"],
        ];
        // --stats starts the pager at once, which a program that fits would not do.
        if (limitBytes is null)
            return program.Run([.. run, "--"]);
        if (_noCgroups is null)
            return Limited([.. run, "--stats", "--"]);
        context.Notes.Add($"rum run was limited by --memory instead of a cgroup: {_noCgroups}");
        return program.Run([.. run, "--stats", "--require", "--memory", $"{limitBytes >> 20}M", "--"]) with
        {
            ForeignPct = 0,
        };
    }

    private Sample Limited(string[] launcher, bool maySwap = false)
    {
        using var cgroup = new MemoryCgroup(limitBytes!.Value, maySwap);
        // Pagers and kernel threads that swap are no disturbance. The local runs detect a real one.
        return program.Run(launcher, cgroup) with { ForeignPct = 0 };
    }

    // A new silo has not compiled its code yet.
    public static BenchServer WarmSilo(BenchContext context, string variant)
    {
        const BenchLayout Layout = BenchLayout.Free;
        BenchServer silo = context.Server(
            Variants.CrossesLink(variant) ? NetworkSiloKind : SiloKind,
            Layout,
            beside: true,
            Variants.IsOther(variant) ? context.OtherBuild : null
        );
        if (!WarmSilos.TryAdd(silo, silo.Kind))
            return silo;
        BenchProgram writes = PagePrograms.FaultProgram(
            context,
            Layout,
            "write",
            "udp",
            1,
            PagePrograms.Handler,
            50_000,
            (silo, $"{silo.ProcessId}")
        );
        // With the client of the silo's own build.
        writes.Command.AsSpan().Replace(context.Program("fault"), Path.Combine(silo.Build, "bin", "bench", "fault"));
        context.Run(writes);
        return silo;
    }
}
