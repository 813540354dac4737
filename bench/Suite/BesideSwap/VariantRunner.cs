namespace Rum.Bench;

/// <summary>Runs a workload in each of the <see cref="Variants"/>.</summary>
/// <param name="context">The benchmark.</param>
/// <param name="program">The workload.</param>
/// <param name="limitBytes">Its local memory, except in the local variant; null for no limit.</param>
internal sealed class VariantRunner(BenchContext context, PreparedWorkload program, long? limitBytes)
{
    // Asked before any silo starts, as MemoryCgroup requires.
    private readonly string? _noCgroups = MemoryCgroup.WhyNot();

    /// <summary>The samples of those that this machine can run.</summary>
    public Dictionary<string, Sample> TakeTurns(string[] variants)
    {
        // Silos start first, so that the turns follow each other closely.
        RumVariant[] onRum =
        [
            .. variants.Where(variant => WhyNot(variant) is null).Select(Variants.Find).OfType<RumVariant>(),
        ];
        context.StopServersOfOtherKinds([.. onRum.Select(static variant => variant.SiloKind)]);
        foreach (RumVariant variant in onRum.Where(static variant => variant is { UsesDpdk: false, Copies: 0 }))
            new JobSilo(context, variant).Dispose();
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
                    _ => OnRum(Variants.Find(variant)!),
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
            Variants.Blocks => _noCgroups ?? BlockPager.WhyNot(),
            _ => Variants.Find(variant)?.Missing(),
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

    private Sample OnRum(RumVariant variant)
    {
        using JobSilo? silo = variant.Copies == 0 ? new(context, variant) : null;
        string[] run = silo?.RumRun ?? RumRunOnPair(variant);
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

    private string[] RumRunOnPair(RumVariant variant)
    {
        BenchCluster silos = context.PairAt(variant.SiloKind);
        return
        [
            .. context.At(variant.SiloKind),
            .. (string[])["env", $"RUM_MACHINES={silos.MachinesFile}", $"RUM_KEY_FILE={silos.KeyFile}"],
            .. (string[])["RUM_TRANSPORT=udp", context.Server("rum"), "run", "--copies", $"{variant.Copies}"],
        ];
    }

    private Sample Limited(string[] launcher, bool maySwap = false)
    {
        using var cgroup = new MemoryCgroup(limitBytes!.Value, maySwap);
        // Pagers and kernel threads that swap are no disturbance. The local runs detect a real one.
        return program.Run(launcher, cgroup) with { ForeignPct = 0 };
    }
}
