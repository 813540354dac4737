using System.Runtime.CompilerServices;

namespace Rum.Bench;

/// <summary>Unchanged programs by turns in each of the <see cref="Variants"/>, with the same memory limit.</summary>
internal static class BesideSwapSteps
{
    public const string Group = "beside-swap",
        UntunedGroup = "untuned";

    // A figure "rum-to-X" is the run on RUM, compared with the variant X instead of local memory.
    private const string RumTo = "rum-to-",
        Peak = "peak";

    private const long ForkLimitBytes = 256L << 20;

    private static readonly string[] LocalAndBuilds = [Variants.Local, Variants.Other, Variants.Rum];
    private static readonly ConditionalWeakTable<BenchContext, Dictionary<Workload, PreparedWorkload>> Prepared = [];

    public static IEnumerable<BenchStep> All() =>
        [
            .. Workload.Programs.SelectMany(static one =>
                (BenchStep[])[Limited(Group, one, 50), Limited(Group, one, 25), Fits(one)]
            ),
            Step($"{Group}.fork", Workload.Fork, LocalAndBuilds, static _ => ForkLimitBytes),
            Limited(Group, Workload.Rewrite, 25),
            .. Workload.Untuned.Select(static one => Limited(UntunedGroup, one, 50)),
        ];

    private static BenchStep Limited(string group, Workload workload, int percent)
    {
        string[] variants = [.. Variants.All.Where(variant => variant != Variants.Blocks || BlockPager.Runs(workload))];
        BenchStep step = Step($"{group}.{workload.Name}.{percent}", workload, variants, peak => peak * percent / 100);
        return step with { RatioOfRates = true };
    }

    private static BenchStep Fits(Workload workload) =>
        Step($"{Group}.{workload.Name}.fits", workload, LocalAndBuilds, static _ => null);

    private static BenchStep Step(string name, Workload workload, string[] variants, Func<long, long?> limitOfPeak)
    {
        string prefix = $"{name}.";
        string[] baselines = [.. variants.Intersect(Variants.Usual).Except([Variants.Local, Variants.Rum])],
            figures = [.. variants, .. baselines.Select(static baseline => RumTo + baseline), Peak];
        return new([.. figures.Select(figure => prefix + figure)], StepTools.FreeOnly, 1, Run)
        {
            Of = figure =>
                figure[prefix.Length..] switch
                {
                    Variants.Local or Peak => null,
                    var variant when variants.Contains(variant) => prefix + Variants.Local,
                    var ratio => prefix + ratio[RumTo.Length..],
                },
            Missing = workload.Missing,
        };

        Dictionary<string, Sample> Run(BenchContext context, BenchLayout layout)
        {
            bool IsWanted(string variant) =>
                context.Wants(prefix + variant)
                || (variant == Variants.Rum && baselines.Any(baseline => context.Wants(prefix + RumTo + baseline)));
            string[] chosen = [.. variants.Intersect(context.Variants).Where(IsWanted)];
            if (
                !context.Wants(prefix + Peak)
                && variants
                    .Where(IsWanted)
                    .Intersect(Variants.Usual)
                    .Except([Variants.Local, .. chosen])
                    .FirstOrDefault()
                    is { } off
            )
                context.Notes.Add($"not measured: the variant {off} is off; see --variants and --against");
            PreparedWorkload program = Prepare(context, workload);
            var samples = new VariantRunner(context, program, limitOfPeak(program.PeakBytes)).TakeTurns(chosen);
            if (samples.TryGetValue(Variants.Rum, out Sample rum))
            {
                foreach (string baseline in baselines.Where(samples.ContainsKey))
                    samples[RumTo + baseline] = rum;
            }
            samples[Peak] = new() { Mib = program.PeakBytes / (double)(1 << 20) };
            return samples.ToDictionary(sample => prefix + sample.Key, static sample => sample.Value);
        }
    }

    private static PreparedWorkload Prepare(BenchContext context, Workload workload)
    {
        Dictionary<Workload, PreparedWorkload> prepared = Prepared.GetOrCreateValue(context);
        if (!prepared.TryGetValue(workload, out PreparedWorkload? program))
            prepared[workload] = program = new PreparedWorkload(context, workload);
        return program;
    }
}
