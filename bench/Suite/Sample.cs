namespace Rum.Bench;

/// <summary>One run's figures.</summary>
/// <param name="P50Us">Median of one operation in microseconds, 0 where only a rate was measured.</param>
/// <param name="P99Us">99th percentile in microseconds.</param>
/// <param name="OpsPerSecond">Operations in a second.</param>
/// <param name="StealPct">Time the hypervisor took from this machine, in percent.</param>
/// <param name="ForeignPct">Time that processes outside the measurement used, in percent of all CPUs.</param>
internal readonly record struct Sample(
    double P50Us,
    double P99Us,
    double OpsPerSecond,
    double StealPct,
    double ForeignPct
)
{
    /// <summary>Steal above this spoils a run.</summary>
    public const double MaxStealPct = 3;

    /// <summary>Foreign CPU time above this spoils a run.</summary>
    public const double MaxForeignPct = 10;

    /// <summary>
    /// The laps that it is the median of, where several programs took turns: lap by lap beside each other.
    /// </summary>
    public IReadOnlyList<Sample>? Laps { get; init; }

    /// <summary>The result of a figure that is a size instead of a time or a rate.</summary>
    internal double? Mib { get; init; }

    /// <summary>The result of a figure that is a share, such as a hit rate.</summary>
    internal double? Percent { get; init; }

    /// <summary>What a run of a workload cost.</summary>
    internal RunCounts? Counts { get; init; }

    /// <summary>Why the run has no result, such as a program that was killed.</summary>
    internal string? Failure { get; init; }

    /// <summary>
    /// The medians of some laps. Their shares of time are the means: in ticks of 10 ms a lap's own says little.
    /// </summary>
    public static Sample OfLaps(IReadOnlyList<Sample> laps) =>
        new(
            Median.Of(laps.Select(lap => lap.P50Us)),
            Median.Of(laps.Select(lap => lap.P99Us)),
            Median.Of(laps.Select(lap => lap.OpsPerSecond)),
            laps.Average(lap => lap.StealPct),
            laps.Average(lap => lap.ForeignPct)
        )
        {
            Laps = laps,
        };

    /// <summary>Whether the machine was busy with something else.</summary>
    public bool Disturbed => StealPct > MaxStealPct || ForeignPct > MaxForeignPct;
}
