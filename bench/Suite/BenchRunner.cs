namespace Rum.Bench;

/// <summary>Runs steps, repeats disturbed runs, and turns samples into figures.</summary>
internal sealed class BenchRunner(BenchContext context, int repeats, int extraRunsMax, Action<string> progress)
{
    private readonly List<Figure> _figures = [];

    /// <summary>What has been measured.</summary>
    public IReadOnlyList<Figure> Figures => _figures;

    /// <summary>Steps that could not run, with the reason.</summary>
    public List<(string Name, string Why)> Skipped { get; } = [];

    /// <summary>Runs one step in one layout; <paramref name="figures"/> are called one by one.</summary>
    public void Run(BenchStep step, BenchLayout layout, Action<Figure> figures)
    {
        if (step.Missing() is string why)
        {
            Skip(step.Title, why);
            return;
        }
        if (layout.ServerCpu() == 1 && Environment.ProcessorCount < 2)
        {
            Skip($"{step.Title} {layout.Name()}", "this machine has one CPU");
            return;
        }
        List<IReadOnlyDictionary<string, Sample>> runs = [];
        try
        {
            Take(step, layout, runs);
        }
        catch (BenchException e)
        {
            // What was taken before the user stopped it still counts.
            if (!context.Stopped)
                Skip($"{step.Title} {layout.Name()}", e.Message);
            if (!context.Stopped || runs.Count == 0)
                return;
        }
        foreach (string name in runs[0].Keys)
        {
            Figure figure = ToFigure(step, name, layout, runs);
            RunCounts[] counts = [.. runs.Select(run => run[name].Counts).OfType<RunCounts>()];
            figure.Counts = counts.Length > 0 ? counts : null;
            _figures.Add(figure);
            figures(figure);
        }
    }

    /// <summary>Notes why something was not measured.</summary>
    public void Skip(string name, string why)
    {
        if (!Skipped.Contains((name, why)))
            Skipped.Add((name, why));
    }

    /// <summary>
    /// A figure with its ratio of what its step compares it with, if that is among <paramref name="figures"/>. What was
    /// measured beside it, by turns, is not compared anew.
    /// </summary>
    public static Figure Compared(Figure figure, BenchStep step, IReadOnlyList<Figure> figures)
    {
        if (figure.Failure is not null)
            return figure;
        if (figure.Ratio is not null && figure.Of is string beside && step.Names.Contains(beside))
            return figure;
        Figure[] references = step.Of(figure.Name) is string name
            ? [.. figures.Where(other => other.Name == name && other.Threads == 1)]
            : [];
        Figure? of = references.FirstOrDefault(other => other.Layout == figure.Layout) ?? references.FirstOrDefault();
        (double value, double than) =
            figure.Mib is { } mib ? (mib, of?.Mib ?? 0)
            : figure.Percent is { } percent ? (percent, of?.Percent ?? 0)
            : step.RatioOfRates ? (figure.OpsPerSecond, of?.OpsPerSecond ?? 0)
            : (figure.P50Us, of?.P50Us ?? 0);
        return than > 0 ? figure with { Ratio = value / than, Of = of!.Name } : figure with { Ratio = null, Of = null };
    }

    private void Take(BenchStep step, BenchLayout layout, List<IReadOnlyDictionary<string, Sample>> runs)
    {
        int extra = 0;
        IReadOnlyDictionary<string, Sample>? disturbed = null;
        while (runs.Count < repeats)
        {
            progress(
                $"{step.Title} {layout.Name()} {runs.Count + 1}/{repeats}{(extra > 0 ? $", {extra} disturbed" : "")}"
            );
            IReadOnlyDictionary<string, Sample> run;
            try
            {
                run = step.Run(context, layout);
            }
            catch (BenchException) when (context.Stopped && runs.Count == 0 && disturbed is not null)
            {
                // Better than nothing: the figure says that it was disturbed.
                runs.Add(disturbed);
                throw;
            }
            // Repeating a run must not hide its failure.
            bool failed = run.Values.Any(sample => sample.Failure is not null);
            if (!failed && extra < extraRunsMax && run.Values.Any(sample => sample.Disturbed))
            {
                extra++;
                disturbed = run;
                continue;
            }
            runs.Add(run);
        }
    }

    private Figure ToFigure(
        BenchStep step,
        string name,
        BenchLayout layout,
        List<IReadOnlyDictionary<string, Sample>> runs
    )
    {
        Sample[] samples = [.. runs.Select(run => run[name])];
        if (samples.Select(sample => sample.Failure).FirstOrDefault(why => why is not null) is { } failure)
            return new Figure(name, layout.Name(), step.Threads, 0, 0, 0, null, null, 0, 0, samples.Length, false)
            {
                Failure = failure,
            };
        double? beside = RatioOfLaps(step, name, runs);
        var figure = new Figure(
            name,
            layout.Name(),
            step.Threads,
            Median.Of(samples.Select(sample => sample.P50Us)),
            Median.Of(samples.Select(sample => sample.P99Us)),
            Median.Of(samples.Select(sample => sample.OpsPerSecond)),
            beside,
            beside is null ? null : step.Of(name),
            samples.Max(sample => sample.StealPct),
            samples.Max(sample => sample.ForeignPct),
            samples.Length,
            samples.Any(sample => sample.Disturbed)
        );
        if (runs[0][name].Mib is not null)
            figure.Mib = Median.Of(runs.Select(run => run[name].Mib ?? 0));
        if (runs[0][name].Percent is not null)
            figure.Percent = Median.Of(runs.Select(run => run[name].Percent ?? 0));
        return Compared(figure, step, _figures);
    }

    /// <summary>
    /// The median of each lap by the lap beside it, where the figure and what it is compared with took turns.
    /// </summary>
    private static double? RatioOfLaps(BenchStep step, string name, List<IReadOnlyDictionary<string, Sample>> runs)
    {
        if (step.Of(name) is not string of)
            return null;
        var ratios = new List<double>();
        foreach (IReadOnlyDictionary<string, Sample> run in runs)
        {
            if (run[name].Laps is not { } laps || !run.TryGetValue(of, out Sample other) || other.Laps is null)
                return null;
            ratios.AddRange(
                laps.Zip(other.Laps, (one, than) =>
                    step.RatioOfRates ? one.OpsPerSecond / than.OpsPerSecond : one.P50Us / than.P50Us
                )
            );
        }
        return Median.Of(ratios);
    }
}
