using System.Text.Json.Serialization;

namespace Rum.Silo.Reporting;

/// <summary>What the cluster has lost and recovered, and what a power cut would cost now.</summary>
/// <param name="Percent">The progress of the running recovery; null if none runs.</param>
/// <param name="LostCounts">How many named segments have lost pages, by state.</param>
/// <param name="Lost">The first of those segments in each state.</param>
/// <param name="RecoveredCount">How many segments have ever gone back to a snapshot.</param>
/// <param name="Recovered">Those that did last, oldest first.</param>
/// <param name="PowerCutTimeMs">
/// The time of the oldest snapshot to which a segment would go back after a power cut now; null if there is none.
/// </param>
internal sealed record RecoveryReport(
    int? Percent,
    IReadOnlyDictionary<string, int> LostCounts,
    IReadOnlyList<SegmentRecoveryReport> Lost,
    ulong RecoveredCount,
    IReadOnlyList<SegmentRecoveryReport> Recovered,
    long? PowerCutTimeMs
)
{
    /// <summary>What keeps snapshots from being taken or restored, each with its next step.</summary>
    public IReadOnlyList<string> SnapshotProblems { get; init; } = [];
}

/// <summary>
/// A segment and the snapshot to which it went back or would go back; that is empty if there is none.
/// </summary>
/// <param name="Id">The segment's number.</param>
/// <param name="Key">Its key.</param>
/// <param name="State">
/// recovering, waits_for_operator, waits_for_silo, no_capacity, unreadable, no_snapshot, recovered or restored.
/// </param>
/// <param name="Snapshot">The snapshot's name.</param>
/// <param name="SnapshotTimeMs">When the snapshot was requested, Unix time in milliseconds.</param>
internal sealed record SegmentRecoveryReport(ulong Id, string Key, string State, string Snapshot, long SnapshotTimeMs)
{
    /// <summary>The segment's name; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Name { get; init; }

    /// <summary>Why it waits; empty if the state says it all.</summary>
    public string Detail { get; init; } = "";

    /// <summary>When it was recovered, Unix time in milliseconds; null if it was not.</summary>
    public long? RecoveredTimeMs { get; init; }
}
