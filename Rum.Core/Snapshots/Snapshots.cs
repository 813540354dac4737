namespace Rum.Core.Council;

// Snapshots, as the council knows them: commands, questions, answers. The pages never pass through it.

/// <summary>
/// A snapshot shall be made. Only one is under way at a time. The same name and time again changes nothing. An empty
/// <paramref name="Name"/> gets the number as its name.
/// </summary>
/// <param name="Name">Its name, unlike those of other snapshots.</param>
/// <param name="TimeMs">When it was asked for, Unix time in milliseconds.</param>
internal sealed record BeginSnapshot(string Name, long TimeMs) : Command;

/// <summary>
/// All silos have marked their tables: the cut is made. What it holds are the named segments as of now, so only if none
/// of them, and no replica, has changed since it was made.
/// </summary>
/// <param name="Snapshot">Its number.</param>
/// <param name="Cut">What the silos call the cut.</param>
/// <param name="AsOf">A decree that was decided before any silo marked its tables.</param>
/// <param name="ViewDecree">The view under which they did.</param>
/// <param name="HeldUs">Microseconds from the first silo's hold to the last one's release.</param>
internal sealed record CutSnapshot(ulong Snapshot, ulong Cut, ulong AsOf, ulong ViewDecree, uint HeldUs) : Command;

/// <summary>A silo has its part of a snapshot on its disk. When all have, it is complete.</summary>
internal sealed record SavedSnapshot(ulong Snapshot, SiloId Silo, Incarnation Incarnation, long Pages, long Bytes)
    : Command;

/// <summary>A snapshot that is under way comes to nothing. What was written of it is removed.</summary>
internal sealed record FailSnapshot(ulong Snapshot, string Reason) : Command;

/// <summary>A snapshot isn't wanted any more; its files are removed.</summary>
internal sealed record DeleteSnapshot(ulong Snapshot) : Command;

/// <summary>
/// The cluster's memory begins a new life: sessions end, and frames of before are refused. Refused while there are
/// sessions or named segments, unless they are given up.
/// </summary>
/// <param name="GiveUp">Whether open sessions are ended.</param>
/// <param name="Before">How many restores there were when this was asked for: it is done once.</param>
internal sealed record BeginRestore(bool GiveUp, uint Before) : Command;

/// <summary>
/// A session begins to restore a snapshot. Nobody else can open the segments that it makes, or finds them by their
/// keys, before <see cref="CommitRestore"/>; if the session ends first they are freed. Pending while another restore is
/// under way.
/// </summary>
/// <param name="Session">The session.</param>
/// <param name="Snapshot">The snapshot's name.</param>
/// <param name="TimeMs">When it begins, Unix time in milliseconds.</param>
/// <param name="Replaces">Whether there may be segments with the same keys: they stay as they are until then, and are
/// freed by it.</param>
internal sealed record OpenRestore(SessionId Session, string Snapshot, long TimeMs, bool Replaces)
    : SessionCommand(Session);

/// <summary>
/// Makes a segment of the session's restore, open for writing, as the allocation says. Answered by
/// <see cref="SegmentResult"/>.
/// </summary>
internal sealed record RestoreSegment(Allocate Segment) : Command
{
    /// <summary>Whose it was, and is again.</summary>
    public KeyOwner Owner { get; init; }

    /// <inheritdoc/>
    public override SessionId Speaker => Segment.Session;

    internal override UInt128 TaggedKey => Segment.Key;

    internal override int RequiredLevel => Owner == KeyOwner.Operators ? FeatureLevel.V05 : base.RequiredLevel;
}

/// <summary>How much of the session's restore is done, for those who ask for its segments.</summary>
internal sealed record ReportRestore(SessionId Session, byte Percent) : SessionCommand(Session);

/// <summary>
/// All segments of the session's restore are whole: they are found from now on, closed. Those that had their keys are
/// freed, and the sessions that had them open are closed. Below feature level 2, all other sessions are.
/// </summary>
internal sealed record CommitRestore(SessionId Session) : SessionCommand(Session);

/// <summary>How far a snapshot is.</summary>
internal enum SnapshotState : byte
{
    /// <summary>Asked for; the silos are being led to a cut.</summary>
    Cutting = 0,

    /// <summary>The cut is made, silos write it to their disks.</summary>
    Saving = 1,

    /// <summary>The silos have finished saving it. Its reason says what it lacks, if anything.</summary>
    Complete = 2,

    /// <summary>It came to nothing.</summary>
    Failed = 3,
}

/// <summary>A silo's part of a snapshot.</summary>
/// <param name="Silo">The silo.</param>
/// <param name="Name">Its name then.</param>
/// <param name="Shards">Shards that it saves.</param>
/// <param name="Saved">Whether it has.</param>
/// <param name="Pages">Pages in its file.</param>
/// <param name="Bytes">Bytes of its file.</param>
internal sealed record SnapshotPart(SiloId Silo, string Name, int Shards, bool Saved, long Pages, long Bytes);

/// <summary>A snapshot in a list.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Name">Its name.</param>
/// <param name="TimeMs">When it was asked for.</param>
/// <param name="State">How far it is.</param>
/// <param name="Reason">Why it came to nothing.</param>
/// <param name="Cut">What the silos call its cut.</param>
/// <param name="Segments">Named segments in it.</param>
/// <param name="SegmentBytes">Their sizes together.</param>
/// <param name="LostShards">Shards of theirs that were lost already.</param>
/// <param name="Parts">Who saves it.</param>
internal sealed record SnapshotInfo(
    ulong Id,
    string Name,
    long TimeMs,
    SnapshotState State,
    string Reason,
    ulong Cut,
    int Segments,
    long SegmentBytes,
    int LostShards,
    IReadOnlyList<SnapshotPart> Parts
)
{
    /// <summary>Microseconds for which writes were not acknowledged at its cut.</summary>
    public uint HeldUs { get; init; }

    /// <summary>Whether it was finished, but the disks of the running silos lack a part of it.</summary>
    internal bool IsIncomplete => ReleasedWording.IsIncomplete(this);
}

/// <summary>A named segment in a snapshot.</summary>
internal readonly record struct SnapshotSegment(
    SegmentId Id,
    UInt128 Key,
    long Size,
    SegmentFlags Flags,
    byte Copies,
    ShardId FirstShard
)
{
    /// <summary>Null in snapshots from before feature level 2.</summary>
    internal SegmentTag? Tag { get; init; }

    /// <summary>For messages to operators.</summary>
    internal string Title => Tag?.Title ?? $"segment {new SegmentKey(Key)}";
}

/// <summary>All snapshots. Answered by <see cref="SnapshotsAnswer"/>.</summary>
internal sealed record ListSnapshots : CouncilRequest;

/// <summary>
/// What a silo has to save of a snapshot, segments behind one of them. Answered by <see cref="SnapshotDutyAnswer"/>.
/// </summary>
internal sealed record GetSnapshotDuty(ulong Snapshot, SiloId Silo, SegmentId After) : CouncilRequest;

/// <summary>Answers <see cref="ListSnapshots"/>, oldest first.</summary>
internal sealed record SnapshotsAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<SnapshotInfo> Snapshots
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>
/// Answers <see cref="GetSnapshotDuty"/>: segments by id, those of its shards that the silo saves, all shards that were
/// lost.
/// </summary>
internal sealed record SnapshotDutyAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<SnapshotSegment> Segments,
    bool More,
    IReadOnlyList<ShardId> Shards,
    IReadOnlyList<ShardId> Lost
) : CouncilAnswer(Error, Message, Decree, ViewDecree);
