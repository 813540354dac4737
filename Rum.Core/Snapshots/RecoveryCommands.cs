namespace Rum.Core.Council;

// Commands and requests of recovery: lost segments return in place from the snapshots on the silos' own disks.

/// <summary>A command about recovery from snapshots.</summary>
internal closed record RecoveryCommand : Command
{
    internal override int RequiredLevel => FeatureLevel.V02;
}

/// <summary>What only the leader knows when it plans a recovery.</summary>
/// <param name="Automatic">Whether segments are recovered without an operator's command.</param>
/// <param name="Away">Members from which the leader receives no heartbeats.</param>
/// <param name="Sparse">
/// The bytes of sparse pages that silos hold. Recovery may use the rest of their reservations for such pages.
/// </param>
internal sealed record RecoveryRules(
    bool Automatic,
    IReadOnlyList<SiloId> Away,
    IReadOnlyList<(SiloId Silo, long Bytes)> Sparse
);

/// <summary>Starts a recovery job for everything that can be recovered now. Only the leader proposes it.</summary>
internal sealed record BeginRecovery(RecoveryRules Rules) : RecoveryCommand;

/// <summary>The sessions that a recovery or a restore closed. It is sent and stored as a plain result.</summary>
internal sealed record RecoveryResult(ulong Decree, IReadOnlyList<(SessionId Session, string Why)> Closed)
    : Result(RumError.None, "", Decree);

/// <summary>Cancels a job. The leader then plans the next one.</summary>
internal sealed record AbortRecovery(ulong Job) : RecoveryCommand;

/// <summary>A silo's progress in a job. The job is committed when all its silos have reported 100.</summary>
internal sealed record ReportRecovery(ulong Job, SiloLife Silo, byte Percent, long TimeMs) : RecoveryCommand;

/// <summary>A silo could not recover these segments. It reports them before it reports 100.</summary>
internal sealed record FailRecovery(
    ulong Job,
    RecoveryVerdict Verdict,
    string Reason,
    IReadOnlyList<SegmentId> Segments
) : RecoveryCommand
{
    /// <summary>The most segments in one command.</summary>
    public const int SegmentsMax = 200;

    /// <summary>The longest reason, in characters.</summary>
    public const int ReasonMax = 600;
}

/// <summary>An operator allows a lost segment to return to a snapshot, even if that discards newer pages.</summary>
internal sealed record RollBack(SegmentId Segment, ulong Snapshot) : RecoveryCommand;

/// <summary>What the silos found out about one snapshot of one lost segment.</summary>
internal enum RecoveryVerdict : byte
{
    None = 0,

    /// <summary>The pages that survived are exactly those of the snapshot.</summary>
    Unchanged = 1,

    /// <summary>No reachable disk has an intact copy of some extent.</summary>
    Unreadable = 2,

    /// <summary>A silo ran out of memory while it loaded the pages.</summary>
    NoMemory = 3,

    /// <summary>Pages survived that differ from the snapshot.</summary>
    Newer = 4,
}

/// <summary>A silo asks for its share of the current job. Answered by <see cref="RecoveryDutyAnswer"/>.</summary>
internal sealed record GetRecoveryDuty(SiloLife Silo, SegmentId After) : CouncilRequest;

/// <summary>A shard on which a silo works.</summary>
/// <param name="Epoch">The silo may touch the shard only while its view has this epoch.</param>
/// <param name="Shared">Whether other replicas do the same work, so that all must read the same file.</param>
internal readonly record struct DutyShard(ShardId Shard, uint Epoch, bool Shared);

/// <summary>The silos whose disks hold a shard of a snapshot. A shard without an entry held no pages.</summary>
internal readonly record struct DutySource(ulong Snapshot, ShardId Shard, SiloSet Silos);

/// <summary>The work on one segment.</summary>
/// <param name="Token">The write token that fences the former writers.</param>
/// <param name="Snapshot">Where the pages come from; 0: the extents in <paramref name="Load"/> are marked lost.</param>
/// <param name="Load">Runs of extents to replace.</param>
/// <param name="Compare">Runs of extents that survived and must equal the snapshot.</param>
internal sealed record DutySegment(
    SnapshotSegment Segment,
    ulong Token,
    ulong Snapshot,
    IReadOnlyList<(long First, long End)> Load,
    IReadOnlyList<(long First, long End)> Compare
)
{
    /// <summary>The number that the snapshot has for it, which differs if the name had another segment.</summary>
    public SegmentId SavedId { get; init; } = Segment.Id;
}

/// <summary>One page of a silo's share of a job; <paramref name="Job"/> is 0 if it has nothing to do.</summary>
internal sealed record RecoveryDutyAnswer(
    ulong Decree,
    ulong ViewDecree,
    ulong Job,
    IReadOnlyList<DutyShard> Shards,
    IReadOnlyList<DutySource> Sources,
    IReadOnlyList<DutySegment> Segments,
    bool More
) : CouncilAnswer(RumError.None, "", Decree, ViewDecree);

/// <summary>What a snapshot's files record besides the duty. Answered by <see cref="SnapshotExtrasAnswer"/>.</summary>
internal sealed record GetSnapshotExtras(ulong Snapshot) : CouncilRequest;

/// <summary>Answers <see cref="GetSnapshotExtras"/>.</summary>
/// <param name="Unsaved">Segments that were partly recovered at the snapshot point; their pages are left out.</param>
/// <param name="Tenants">The tenants' bindings, quotas, key generations and grants.</param>
internal sealed record SnapshotExtrasAnswer(
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<SegmentId> Unsaved,
    byte[] Tenants
) : CouncilAnswer(RumError.None, "", Decree, ViewDecree)
{
    /// <summary>Whether the files must not refer to earlier ones.</summary>
    public bool IsFull { get; init; }

    /// <summary>All snapshots from this one on list the same segments. 0 if unknown, and below level 3.</summary>
    public ulong SameSegmentsSince { get; init; }
}

/// <summary>Asks which snapshots retention must keep. Answered by <see cref="RetentionAnswer"/>.</summary>
internal sealed record GetRetention : CouncilRequest;

/// <summary>Answers <see cref="GetRetention"/>.</summary>
/// <param name="Kept">Snapshots that hold a good copy which no newer snapshot replaces.</param>
/// <param name="LastCopies">Those of them that are the newest good copy of a segment that is lost now.</param>
internal sealed record RetentionAnswer(
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<ulong> Kept,
    IReadOnlyList<ulong> LastCopies
) : CouncilAnswer(RumError.None, "", Decree, ViewDecree);

/// <summary>
/// Reads bytes of a snapshot file on the silo that receives the request; the council is not involved. Answered by
/// <see cref="SnapshotBytesAnswer"/>.
/// </summary>
/// <param name="Pin">The snapshot that is being read. The silo keeps its files for a minute after each request.</param>
/// <param name="File">The number of the file: that snapshot, or an earlier one to which it refers.</param>
internal sealed record ReadSnapshotFile(ulong Pin, ulong File, long Offset, int Length) : CouncilRequest
{
    /// <summary>The most bytes in one answer. They fit one control message at the smallest packet size.</summary>
    public const int LengthMax = 132 * 1024;

    public bool ReportsDamage => Pin == 0 && Length == 0;

    /// <summary>Reads nothing, and makes the silo check a place that the reader found damaged.</summary>
    public static ReadSnapshotFile Damage(ulong file, long offset) => new(0, file, offset, 0);
}

/// <summary>Answers <see cref="ReadSnapshotFile"/>.</summary>
internal sealed record SnapshotBytesAnswer(string Path, long FileLength, byte[] Bytes)
    : CouncilAnswer(RumError.None, "", 0, 0);
