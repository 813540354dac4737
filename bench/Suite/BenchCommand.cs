using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.Json;
using Rum.Bench.Charts;

namespace Rum.Bench;

/// <summary><c>rum-bench</c>: floors, RUM and peers in one run.</summary>
internal sealed class BenchCommand
{
    // of a minute: the rest is the last step's, and the servers' end
    private static readonly TimeSpan QuickBudget = TimeSpan.FromSeconds(48);

    /// <summary>The directory that <c>make</c> fills.</summary>
    public required string OutDirectory { get; init; }

    /// <summary>Which figures.</summary>
    public required BenchNames Names { get; init; }

    /// <summary>Which layouts; empty for all.</summary>
    public required IReadOnlyList<string> Layouts { get; init; }

    /// <summary>Whether it must be over within a minute.</summary>
    public bool Quick { get; init; }

    /// <summary>Whether one object a line is printed instead of a table.</summary>
    public bool Json { get; init; }

    /// <summary>Runs of each figure; null: five, or one when quick.</summary>
    public int? Repeats { get; init; }

    /// <summary>Where figures.jsonl and the charts go.</summary>
    public required string ChartDirectory { get; init; }

    /// <summary>A page whose figures are measured and whose tables are rewritten; null for none.</summary>
    public string? PageFile { get; init; }

    /// <summary>The directory of another build for <c>beside-swap</c> to run by turns; null for none.</summary>
    public string? OtherBuild { get; init; }

    /// <summary>The values of <c>--variants</c>; empty for all.</summary>
    public IReadOnlyList<string> VariantNames { get; init; } = [];

    /// <summary>
    /// Runs the chosen steps; what was measured until the user stopped it is printed like everything else.
    /// </summary>
    public int Run()
    {
        if (Names.Unknown(BenchCatalog.Steps).ToList() is { Count: > 0 } unknown)
        {
            Console.Error.WriteLine(
                $"rum-bench: there is no benchmark named {string.Join(" or ", unknown)}; the groups are "
                    + string.Join(
                        ", ",
                        BenchCatalog.Steps.SelectMany(step => step.Names).Select(name => name.Split('.')[0]).Distinct()
                    )
                    + " (docs/internals/measuring.md)"
            );
            return ExitCode.Usage;
        }
        BenchPage? page = ReadPage();
        IReadOnlyList<(BenchStep, BenchLayout)> plan = page?.Plan() ?? Names.Plan(BenchCatalog.Steps, Layouts);
        if (plan.Count == 0)
        {
            IEnumerable<string> elsewhere = Names
                .Select(BenchCatalog.Steps)
                .SelectMany(step => step.Layouts)
                .Distinct()
                .Select(layout => layout.Name());
            Console.Error.WriteLine(
                $"rum-bench: {string.Join(", ", Names.Asked)} cannot be measured with --layout "
                    + $"{string.Join(" ", Layouts)}, only with {string.Join(" or ", elsewhere)}"
            );
            return ExitCode.Usage;
        }
        string[] variants = ReadVariants(plan);
        if (!File.Exists(Path.Combine(OutDirectory, "bin", "bench", "fault")))
        {
            Console.Error.WriteLine(
                $"rum-bench: no benchmark programs in {Path.Combine(OutDirectory, "bin", "bench")}; "
                    + "run `make` first, or name its directory with --out"
            );
            return ExitCode.Failed;
        }
        IReadOnlySet<string> wanted = Names.Wanted(BenchCatalog.Steps);
        using var context = new BenchContext(OutDirectory, Quick)
        {
            OtherBuild = OtherBuild,
            Variants = variants,
            Wants = wanted.Contains,
        };
        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            context.Stop();
        }
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop),
            terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        bool terminal = !Console.IsErrorRedirected;
        var runner = new BenchRunner(context, Repeats ?? (Quick ? 1 : 5), Quick ? 0 : 3, line =>
            Console.Error.Write(terminal ? $"\r\x1b[K{line}" : line + "\n")
        );
        if (!Json)
            Console.WriteLine($"{BenchTable.Machine()}\n\n{BenchTable.Head}");
        Measure(plan, context, runner, figure =>
        {
            if (!wanted.Contains(figure.Name))
                return;
            if (terminal)
                Console.Error.Write("\r\x1b[K");
            Console.WriteLine(
                Json ? JsonSerializer.Serialize(figure, FigureJson.Default.Figure) : BenchTable.Line(figure)
            );
        });
        if (terminal)
            Console.Error.Write("\r\x1b[K");
        foreach ((string name, string why) in runner.Skipped)
            Console.Error.WriteLine($"not measured: {name}: {why}");
        foreach (string note in context.Notes)
            Console.Error.WriteLine(note);
        if (context.Stopped)
            Console.Error.WriteLine("interrupted; the figures above are complete");
        if (!Json && runner.Figures.Count > 0)
        {
            foreach (string line in ProgramTables.Lines(runner.Figures))
                Console.WriteLine(line);
            Console.WriteLine();
            foreach (string path in ChartSet.Write(ChartDirectory, runner.Figures))
                Console.WriteLine(path);
        }
        if (page is not null && !context.Stopped)
        {
            string when = $"Measured on {DateTime.UtcNow:yyyy-MM-dd}. Runs of each figure: {Repeats ?? 5}.";
            page.Write(PageFile!, runner.Figures, $"{when}\nMachine: {BenchTable.Machine()}.");
        }
        return context.Stopped ? ExitCode.Interrupted
            : ProgramTables.AnyFailed(runner.Figures) ? ExitCode.Failed
            : runner.Figures.Any(figure => wanted.Contains(figure.Name)) ? ExitCode.Ok
            : ExitCode.Failed;
    }

    private string[] ReadVariants(IReadOnlyList<(BenchStep Step, BenchLayout)> plan)
    {
        bool applies =
            !(Quick && Names.All)
            && plan.Any(static one =>
                one.Step.Names[0].Split('.')[0]
                    is BesideSwapSteps.Group
                        or BesideSwapSteps.UntunedGroup
                        or WorkerSteps.Group
            );
        if (!applies && (OtherBuild is not null || VariantNames.Count > 0))
            throw new CommandFailedException(
                ExitCode.Usage,
                "--against and --variants need --only beside-swap, untuned or workers"
            );
        string[] variants = Variants.Parse(VariantNames, OtherBuild is not null);
        foreach (string program in (string[])["bin/rum", "bin/bench/fault"])
        {
            if (OtherBuild is not null && !File.Exists(Path.Combine(OtherBuild, program)))
                throw new CommandFailedException(
                    ExitCode.Usage,
                    $"--against: {OtherBuild} has no {program}; run `make` in that checkout, and name its directory out"
                );
        }
        return variants;
    }

    private BenchPage? ReadPage()
    {
        if (PageFile is null)
            return null;
        if (Quick || !Names.All || Layouts.Count > 0)
            throw new CommandFailedException(
                ExitCode.Usage,
                "--page cannot be combined with --quick, --only or --layout"
            );
        BenchPage page = BenchPage.Read(PageFile);
        return page.Plan().Count > 0
            ? page
            : throw new CommandFailedException(ExitCode.Usage, $"{PageFile} has no rows or figures marker");
    }

    private void Measure(
        IReadOnlyList<(BenchStep, BenchLayout)> plan,
        BenchContext context,
        BenchRunner runner,
        Action<Figure> measured
    )
    {
        var clock = Stopwatch.StartNew();
        foreach ((BenchStep step, BenchLayout layout) in plan)
        {
            if (Quick && Names.All && !step.Quick.Contains(layout))
                continue;
            if (context.Stopped)
                return;
            // Who asks for figures by name wants them, however slow the machine.
            if (Quick && Names.All && clock.Elapsed > QuickBudget)
                runner.Skip($"{step.Title} {layout.Name()}", "the minute is over (--quick)");
            else
                runner.Run(step, layout, measured);
        }
    }
}
