namespace Rum.Bench;

/// <summary>
/// Measures programs by turns, a short lap each. How fast a cache line gets from one CPU to the other may change by a
/// factor within seconds on a virtual machine: what is compared must meet the same.
/// </summary>
internal static class BenchTurns
{
    /// <summary>Laps of each program.</summary>
    public static int Laps(BenchContext context) => context.Quick ? 3 : 11;

    /// <summary>
    /// The medians of each program's laps, with the laps themselves. Each knows <c>--laps</c>, and gets it here.
    /// </summary>
    public static IReadOnlyDictionary<string, Sample> Take(
        BenchContext context,
        IReadOnlyList<(string Name, Func<BenchProgram> Program)> takers
    )
    {
        var runners = new List<LapRunner>();
        try
        {
            foreach ((string _, Func<BenchProgram> program) in takers)
            {
                var runner = new LapRunner(context, program());
                runners.Add(runner);
                // Not counted: it ends the warm-up, and from then on the program stands still until it is its turn.
                _ = runner.Next();
            }
            var laps = takers.ToDictionary(taker => taker.Name, _ => new List<Sample>());
            for (int lap = 0; lap < Laps(context); lap++)
            for (int i = 0; i < runners.Count; i++)
                laps[takers[i].Name].Add(runners[i].Next());
            return laps.ToDictionary(one => one.Key, one => Sample.OfLaps(one.Value));
        }
        finally
        {
            foreach (LapRunner runner in runners)
                runner.Dispose();
        }
    }
}
