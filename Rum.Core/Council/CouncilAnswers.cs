namespace Rum.Core.Council;

// What travels in Control frames: the answers.

/// <summary>The council's answer to a request.</summary>
/// <param name="Error">None when it could be answered.</param>
/// <param name="Message">What a person should read, empty when it could.</param>
/// <param name="Decree">The last decree applied.</param>
/// <param name="ViewDecree">The decree of the newest view: fetch it when yours is older.</param>
internal record CouncilAnswer(RumError Error, string Message, ulong Decree, ulong ViewDecree)
{
    /// <summary>Whether the silo could not decode the request, as happens when it runs an older version.</summary>
    internal bool IsUnreadable => ReleasedWording.IsUnreadable(this);
}

/// <summary>Answers <see cref="CommandRequest"/>; the outcome stands in <paramref name="Result"/>.</summary>
internal sealed record CommandAnswer(RumError Error, string Message, ulong Decree, ulong ViewDecree, Result Result)
    : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>Answers <see cref="GetView"/>; null when there is none newer.</summary>
internal sealed record ViewAnswer(RumError Error, string Message, ulong Decree, ulong ViewDecree, ClusterView? View)
    : CouncilAnswer(Error, Message, Decree, ViewDecree)
{
    /// <summary>Instead of the view, what has changed since the one that the asker has.</summary>
    public ViewChange? Change { get; init; }

    /// <summary>
    /// The newer view, for an asker who has <paramref name="known"/>; null: there is none, or the change doesn't fit.
    /// </summary>
    public ClusterView? Over(ClusterView? known) => View ?? (known is null ? null : Change?.ApplyTo(known));
}

/// <summary>Answers <see cref="GetDrops"/>, oldest first; <paramref name="More"/>: there are others behind.</summary>
internal sealed record DropsAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<Drop> Drops,
    bool More
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>Answers <see cref="SiloHeartbeat"/>.</summary>
/// <param name="LastDrop">Sequence of the newest drop that waits for this silo, 0 for none.</param>
internal sealed record SiloHeartbeatAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    ulong LastDrop
) : CouncilAnswer(Error, Message, Decree, ViewDecree)
{
    /// <summary>The last decree that changed a snapshot, 0 for none.</summary>
    public ulong SnapshotsDecree { get; init; }

    /// <summary>Bytes that are charged on the silo, those still to be dropped included.</summary>
    public long Charged { get; init; }

    /// <summary>What silos do with who has no key.</summary>
    public SecurityRule Security { get; init; }

    internal SiloNews News { get; init; } = new(0, new SparseReservation(0, 0, IsContended: false));
}

/// <summary>Answers <see cref="Describe"/>.</summary>
internal sealed record StatusAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    ClusterStatus Status
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>Answers <see cref="ListSegments"/>.</summary>
internal sealed record SegmentsAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<SegmentInfo> Segments,
    bool More
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>Answers <see cref="ShowSegment"/>; null with NotFound.</summary>
internal sealed record SegmentAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    SegmentDetails? Details
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>Answers <see cref="ListSessions"/>.</summary>
internal sealed record SessionsAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<SessionInfo> Sessions,
    bool More
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>
/// Something a silo has to drop: whatever it holds of these pages. Carried out in the order of the sequences; confirmed
/// by <see cref="Dropped"/>. A range that is charged again is refused (Pending) until its drop is confirmed, so a drop
/// never meets pages younger than itself.
/// </summary>
/// <param name="Sequence">Rising per silo.</param>
/// <param name="Segment">The segment.</param>
/// <param name="FirstPage">The first page, counted from the segment's start.</param>
/// <param name="PageCount">How many pages.</param>
/// <param name="Freed">The whole segment is gone and its id never comes back; the page range is then without
/// meaning.</param>
/// <param name="Bytes">What the ledger of this silo gets back.</param>
internal readonly record struct Drop(
    ulong Sequence,
    SegmentId Segment,
    long FirstPage,
    long PageCount,
    bool Freed,
    long Bytes
)
{
    /// <summary>
    /// Whether a whole shard is to be dropped, which the silo is no replica of any more: there is no segment then, and
    /// no page.
    /// </summary>
    public bool IsShard => Segment.Value == 0;

    /// <summary>From feature level 3: the silo was marked dead, and will probably get this shard back.</summary>
    internal bool MayReturn => IsShard && PageCount == 1;

    /// <summary>That shard. From feature level 3, also the first shard of a freed segment.</summary>
    public ShardId Shard => new((ushort)FirstPage);

    /// <summary>A whole shard.</summary>
    public static Drop OfShard(ulong sequence, ShardId shard, long bytes) =>
        new(sequence, default, shard.Value, 0, false, bytes);
}

/// <summary>
/// Answers <see cref="RenewLeases"/>, in its order: the renewal counter of each session, 0 for none.
/// </summary>
internal sealed record LeasesAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<ulong> Counters
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>
/// Answers <see cref="ListSilent"/>; <paramref name="GraceMs"/>: how long beyond its lease a session is kept at most.
/// </summary>
internal sealed record SilentAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    IReadOnlyList<SilentSession> Sessions,
    long GraceMs
) : CouncilAnswer(Error, Message, Decree, ViewDecree);

/// <summary>
/// A session that is kept beyond its lease: how long nothing was heard of it, and the bytes that are charged for its
/// anonymous memory.
/// </summary>
internal readonly record struct SilentSession(SessionId Session, long SilentMs, long Bytes);
