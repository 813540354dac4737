namespace Rum.Core.Sessions;

/// <summary>From when on a silo counts as silent. Nanoseconds of observed time (<see cref="ObservedClock"/>).</summary>
internal sealed record SilenceOptions
{
    /// <summary>Without a sign of its page thread.</summary>
    public long SuspectNs { get; init; } = 1_000_000_000;

    /// <summary>
    /// The same for one whose signs come with gaps, because its machine has too much to do: twice the longest of late,
    /// so that a page thread that waits for a core isn't taken for dead.
    /// </summary>
    public long PatienceNs(long gapNs) => Math.Clamp(2 * gapNs, SuspectNs, 4 * SuspectNs);

    /// <summary>
    /// Without progress of its control plane, though its page thread speaks. Longer: threads of a pool wait for each
    /// other on a busy machine, and pages go on meanwhile.
    /// </summary>
    public long HungNs => Math.Max(10_000_000_000, 10 * SuspectNs);

    /// <summary>For one that has only joined: its page thread speaks once it has a view.</summary>
    public long JoiningNs => Math.Max(5_000_000_000, SuspectNs);

    /// <summary>After so long without a lapse the next one counts as the first.</summary>
    public long CalmNs { get; init; } = 600_000_000_000;

    /// <summary>
    /// How long a silo that was silent must speak before it counts as living: not at all the first time, then for ever
    /// longer, up to a minute.
    /// </summary>
    public long ProbationNs(int lapses) =>
        lapses <= 1 ? 0 : Math.Min(60_000_000_000, SuspectNs << Math.Min(lapses - 2, 10));
}
