namespace Rum.Core.Council;

// The commands that clients and silos send to the council, and the answers. All are conditional and idempotent.
// A session's command runs at most once by (session, slot, counter); the silos' own commands are idempotent by their
// arguments.

/// <summary>A command for the council's state machine.</summary>
internal closed record Command
{
    /// <summary>
    /// The session that a command speaks for, 0 for those of silos and operators. Such a command must carry a
    /// <see cref="RequestId"/>.
    /// </summary>
    public virtual SessionId Speaker => default;

    /// <summary>
    /// The <see cref="FeatureLevel"/> below which the leader refuses this command without logging it.
    /// </summary>
    internal virtual int RequiredLevel => FeatureLevel.Released;

    /// <summary>Describes the segment with <see cref="TaggedKey"/>. It is dropped below feature level 2.</summary>
    internal SegmentTag? Tag { get; init; }

    /// <summary>The key of the segment that the command creates or opens; zero if it takes no tag.</summary>
    internal virtual UInt128 TaggedKey => UInt128.Zero;
}

/// <summary>A command that is valid only within a session.</summary>
internal closed record SessionCommand(SessionId Session) : Command
{
    /// <inheritdoc/>
    public override SessionId Speaker => Session;
}

/// <summary>
/// A silo process introduces its present incarnation; <c>Silo.Id</c> is ignored, the name decides who it is. The same
/// incarnation again changes nothing; a new one means that the former incarnation and all its pages are gone; an
/// incarnation that was replaced is refused with StaleView.
/// </summary>
internal sealed record Join(Member Silo) : Command;

/// <summary>A silo stops on purpose. Only if that is still its incarnation.</summary>
internal sealed record Leave(SiloId Silo, Incarnation Incarnation) : Command;

/// <summary>
/// A silo has dropped what it held of freed segments (or released extents): their room is free again.
/// </summary>
internal sealed record Dropped(SiloId Silo, Incarnation Incarnation, ulong UpTo) : Command;

/// <summary>
/// A silo sets how much of its capacity is reserved for pages of sparse segments, which allocations then cannot take.
/// It gets <paramref name="Wanted"/> bytes as far as they are not allocated, and at least the <paramref name="Used"/>
/// bytes that it stores. A command whose <paramref name="Sequence"/> is not above the last one changes nothing.
/// </summary>
internal sealed record ReserveSparse(SiloId Silo, Incarnation Incarnation, ulong Sequence, long Used, long Wanted)
    : Command
{
    /// <summary>The most unused bytes that a silo asks for while allocations compete for its capacity.</summary>
    public const long StepBytes = 1 << 20;

    internal override int RequiredLevel => FeatureLevel.V02;
}

/// <summary>
/// The failure detector (or an operator) takes an incarnation of a silo for dead: it is no replica any more of shards
/// that another replica holds in sync, and gets no new ones. Shards that nobody else holds stay with it: they are out
/// of reach, not yet lost. Only if that is its incarnation.
/// </summary>
internal sealed record Suspect(SiloId Silo, Incarnation Incarnation) : Command;

/// <summary>
/// The failure detector misses all of these incarnations at the same time. Each is suspected, and none of them counts
/// as one that could go on without the others: what only they hold stays with them, whoever of them is heard first.
/// Incarnations that are over already are passed over.
/// </summary>
internal sealed record SuspectTogether(IReadOnlyList<SiloLife> Silos) : Command;

/// <summary>An incarnation of a silo.</summary>
internal readonly record struct SiloLife(SiloId Silo, Incarnation Incarnation);

/// <summary>A silo that was suspected is heard again: it gets shards again, from the start.</summary>
internal sealed record Resume(SiloId Silo, Incarnation Incarnation) : Command;

/// <summary>
/// An operator empties a silo (or, <paramref name="On"/> false, thinks better of it). When it holds no shard any more
/// it has left.
/// </summary>
internal sealed record Drain(SiloId Silo, bool On) : Command;

/// <summary>
/// A learner has copied everything that the shard's lead held at this epoch, and may be read from now on.
/// </summary>
internal sealed record CaughtUp(SiloId Silo, Incarnation Incarnation, ShardId Shard, uint Epoch) : Command;

/// <summary>
/// The copies of segments that don't ask for a number, 1 to 5, and whether those of segments that don't say lie in
/// different racks. From feature level 4 on, the existing segments that follow the cluster get that number too.
/// </summary>
internal sealed record Configure(byte Copies, bool AcrossRacks = false) : Command;

/// <summary>
/// Changes the number of copies of existing segments. A session may name only those that it has open and could write.
/// </summary>
/// <param name="Copies">0: they follow the cluster from now on.</param>
/// <param name="Segments">Empty: all that are not pinned.</param>
internal sealed record SetCopies(SessionId Session, byte Copies, IReadOnlyList<SegmentId> Segments) : Command
{
    /// <inheritdoc/>
    public override SessionId Speaker => Session;

    internal override int RequiredLevel => FeatureLevel.V05;
}

/// <summary>A client process opens a session; idempotent by the nonce that it drew.</summary>
internal sealed record OpenSession(UInt128 Nonce, string Tenant, string ClientName, int LeaseMs) : Command
{
    /// <summary>
    /// Whose key opened it: the silo says so that it came to. The session and what it makes are that tenant's.
    /// </summary>
    public KeyOwner Owner { get; init; }
}

/// <summary>A client ends its session: its anonymous memory is freed, its tokens released.</summary>
internal sealed record CloseSession(SessionId Session) : Command
{
    /// <summary>Whether another client closes it, so that its program may still use its memory.</summary>
    internal bool IsForced { get; init; }

    internal override int RequiredLevel => IsForced ? FeatureLevel.V05 : FeatureLevel.Released;
}

/// <summary>
/// The lease ended, as the lease table saw it at this renewal counter. Proposed by the council's own clock only.
/// </summary>
internal sealed record Expire(SessionId Session, ulong RenewalCounter) : Command;

/// <summary>
/// Creates a segment. <paramref name="Key"/> zero: anonymous, owned by the session. <paramref name="Copies"/> 0: as the
/// cluster is configured.
/// <paramref name="Silos"/> empty: spread by the ring; else one copy on each of them.
/// </summary>
internal sealed record Allocate(
    SessionId Session,
    UInt128 Key,
    long Size,
    byte Copies,
    SegmentFlags Flags,
    SiloSet Silos
) : SessionCommand(Session)
{
    internal override UInt128 TaggedKey => Key;
}

/// <summary>Opens a named segment.</summary>
internal sealed record Open(SessionId Session, UInt128 Key, OpenMode Mode) : SessionCommand(Session)
{
    internal override UInt128 TaggedKey => Key;
}

/// <summary>Gives back a named segment's write token, or a reader's place.</summary>
internal sealed record Close(SessionId Session, SegmentId Segment) : SessionCommand(Session);

/// <summary>Changes a segment's size; growth is charged, what is cut off is dropped.</summary>
internal sealed record Resize(SessionId Session, SegmentId Segment, long Size) : SessionCommand(Session);

/// <summary>Gives whole extents of an anonymous segment back to the silos, or charges them again.</summary>
internal sealed record ChargeExtents(SessionId Session, SegmentId Segment, long FirstExtent, int Count, bool Charged)
    : SessionCommand(Session);

/// <summary>
/// Frees a segment by id (anonymous: its owner only) or, id 0, by key: anyone, session 0 (an operator) included, when
/// no one else has it open.
/// </summary>
internal sealed record Free(SessionId Session, SegmentId Segment, UInt128 Key) : Command
{
    /// <inheritdoc/>
    public override SessionId Speaker => Session;
}

/// <summary>How a named segment is opened.</summary>
internal enum OpenMode : byte
{
    /// <summary>Read-only.</summary>
    Read = 0,

    /// <summary>For writing; SegmentBusy when another session writes.</summary>
    Write = 1,

    /// <summary>For writing if nobody does, else read-only.</summary>
    WriteElseRead = 2,
}

/// <summary>The council's answer to a command.</summary>
/// <param name="Error">None when it was done.</param>
/// <param name="Message">What a person should read, empty when it was done.</param>
/// <param name="Decree">The decree in which it was decided.</param>
internal record Result(RumError Error, string Message, ulong Decree);

/// <summary>Answers <see cref="OpenSession"/>.</summary>
internal sealed record SessionResult(RumError Error, string Message, ulong Decree, SessionId Session, int LeaseMs)
    : Result(Error, Message, Decree);

/// <summary>Answers <see cref="Join"/>.</summary>
internal sealed record JoinResult(RumError Error, string Message, ulong Decree, SiloId Silo)
    : Result(Error, Message, Decree);

/// <summary>Answers <see cref="Allocate"/>, <see cref="Open"/> and <see cref="Resize"/>.</summary>
/// <param name="Token">The write token, 0 when opened read-only.</param>
internal sealed record SegmentResult(
    RumError Error,
    string Message,
    ulong Decree,
    SegmentId Segment,
    UInt128 Key,
    long Size,
    ulong Token,
    ShardId FirstShard,
    SegmentFlags Flags
) : Result(Error, Message, Decree);
