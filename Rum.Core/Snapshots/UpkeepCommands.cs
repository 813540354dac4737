namespace Rum.Core.Council;

// Commands and requests that keep the council's record of snapshots in step with the silos' disks.

/// <summary>A command about the copies of snapshots or their disks.</summary>
internal closed record UpkeepCommand : RecoveryCommand
{
    /// <summary>The longest reason, in characters.</summary>
    public const int ReasonMax = 500;

    internal override int RequiredLevel => FeatureLevel.V03;

    public static string Shorten(string reason) => reason[..Math.Min(reason.Length, ReasonMax)];
}

/// <summary>Like <see cref="BeginSnapshot"/>, but the snapshot refers to no earlier file.</summary>
internal sealed record BeginFullSnapshot(string Name, long TimeMs) : UpkeepCommand;

/// <summary>
/// Changes nothing, but the leader delays changes to named segments from this log entry to the snapshot point.
/// </summary>
internal sealed record HoldNamedSegments : UpkeepCommand;

/// <summary>A silo's disk cannot take its part of a snapshot. The other silos go on.</summary>
internal sealed record FailSnapshotPart(ulong Snapshot, SiloLife Silo, string Reason) : UpkeepCommand;

/// <summary>What a silo reports about its snapshot directory.</summary>
/// <param name="Problem">Why it cannot save snapshots; empty if it can.</param>
/// <param name="HasSchedule">Whether it would take scheduled snapshots as the leader.</param>
internal sealed record SnapshotDisk(string Problem, bool HasSchedule);

/// <summary>A silo's <see cref="SnapshotDisk"/> has changed.</summary>
internal sealed record ReportSnapshotDisk(SiloLife Silo, SnapshotDisk Disk) : UpkeepCommand;

/// <summary>A silo's disk holds shards of a snapshot intact, or it does not.</summary>
/// <param name="Damage">What is wrong with them; empty if they are intact.</param>
/// <param name="Bytes">After a repair, the size of all the silo's files of this snapshot; otherwise 0.</param>
internal sealed record ReportSnapshotCopies(
    ulong Snapshot,
    SiloLife Silo,
    IReadOnlyList<ShardId> Shards,
    string Damage,
    long Bytes = 0
) : UpkeepCommand
{
    public const int ShardsMax = 1024;
}

/// <summary>An operator declares a silo's memory and disk lost, so that nothing waits for them.</summary>
internal sealed record GiveUpSilo(SiloLife Silo) : UpkeepCommand;

/// <summary>Answered by <see cref="UpkeepAnswer"/>, for the snapshots above <paramref name="After"/>.</summary>
internal sealed record GetUpkeep(SiloId Silo, ulong After) : CouncilRequest;

/// <summary>The shards of a snapshot that a silo should have, and those of them that are recorded as bad.</summary>
internal sealed record Holding(ulong Snapshot, IReadOnlyList<ShardId> Shards, IReadOnlyList<ShardId> Bad);

/// <summary>What a silo's disk should hold, and what it should copy next.</summary>
/// <param name="InUse">Whether the cluster has any snapshot.</param>
/// <param name="Disk">What the silo reported last; null for nothing.</param>
/// <param name="Repair">Shards of one snapshot to copy. Only in the first answer.</param>
/// <param name="IsUrgent">False if the missing copies may be on a silo that is only restarting.</param>
internal sealed record UpkeepAnswer(
    ulong Decree,
    ulong ViewDecree,
    bool InUse,
    SnapshotDisk? Disk,
    IReadOnlyList<Holding> Holdings,
    bool More,
    IReadOnlyList<DutySource> Repair,
    bool IsUrgent
) : CouncilAnswer(RumError.None, "", Decree, ViewDecree);
