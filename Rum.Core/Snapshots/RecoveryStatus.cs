namespace Rum.Core.Council;

/// <summary>Where a segment that has lost pages stands.</summary>
internal enum LossState : byte
{
    /// <summary>An operator must allow it to return to its snapshot.</summary>
    WaitsForOperator = 0,

    /// <summary>A silo that holds pages of it, in memory or on disk, is not available.</summary>
    WaitsForSilo = 1,

    /// <summary>No silo has the capacity to load it.</summary>
    NoCapacity = 2,

    /// <summary>Every snapshot of it is damaged or missing.</summary>
    Unreadable = 3,

    /// <summary>No snapshot holds all of it.</summary>
    NoSnapshot = 4,

    /// <summary>It is being recovered, or will be in a moment.</summary>
    Recovering = 5,
}

/// <summary>A snapshot as messages name it; <paramref name="Id"/> is 0 for none.</summary>
internal readonly record struct SnapshotLabel(ulong Id, string Name, long TimeMs)
{
    public static SnapshotLabel None => new(0, "", 0);
}

/// <summary>A named segment that has lost pages, the snapshot to which it would return, and why it waits.</summary>
internal sealed record LostSegment(SegmentId Id, UInt128 Key, LossState State, SnapshotLabel Snapshot, string Detail);

/// <summary>A segment that went back to a snapshot.</summary>
/// <param name="Number">Counts the recovered segments of the cluster from 1.</param>
/// <param name="NextSnapshot">The number of the first snapshot that was requested after the recovery.</param>
internal sealed record RecoveredSegment(
    ulong Number,
    SegmentId Id,
    UInt128 Key,
    SnapshotLabel Snapshot,
    long RecoveredMs,
    ulong NextSnapshot
);

/// <summary>What the cluster has lost and recovered.</summary>
/// <param name="Percent">The progress of the running job; -1 if there is none.</param>
/// <param name="Counts">How many named segments are in each <see cref="LossState"/>.</param>
/// <param name="Lost">The first of those segments in each state.</param>
/// <param name="Recovered">The segments that were recovered last, oldest first.</param>
/// <param name="Fallback">The oldest snapshot to which a segment would return after a power cut now.</param>
internal sealed record RecoveryStatus(
    int Percent,
    IReadOnlyList<int> Counts,
    IReadOnlyList<LostSegment> Lost,
    IReadOnlyList<RecoveredSegment> Recovered,
    SnapshotLabel Fallback
)
{
    /// <summary>The number of <see cref="LossState"/> values.</summary>
    public const int States = (int)LossState.Recovering + 1;

    /// <summary>What is wrong with snapshots and their disks.</summary>
    public IReadOnlyList<string> SnapshotProblems { get; init; } = [];

    /// <summary>Whether a job runs or is about to.</summary>
    public bool IsRunning => Percent >= 0 || Counts[(int)LossState.Recovering] > 0;
}
