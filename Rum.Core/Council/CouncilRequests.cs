namespace Rum.Core.Council;

/// <summary>A request to the council.</summary>
internal abstract record CouncilRequest
{
    /// <summary>
    /// The tenant to whose own programs and data the answer is limited. It is not encoded: the silo that receives the
    /// request sets it, and does not forward that request.
    /// </summary>
    internal KeyOwner? Asker { get; init; }

    /// <summary>Whether the answer may list a session or a segment.</summary>
    internal bool Shows(ulong number) => Asker is not { } tenant || KeyOwner.Of(number) == tenant;
}

/// <summary>
/// A command to be decided; all other requests only read. <see cref="Expire"/> is the council's own and doesn't travel.
/// </summary>
internal sealed record CommandRequest(RequestId Id, Command Command) : CouncilRequest
{
    /// <summary>
    /// Whether a grain has carried it already: the silo that receives it decides it, or says who does, and carries it
    /// no further. Only on the Orleans plane.
    /// </summary>
    public bool Carried { get; init; }
}

/// <summary>
/// Asks for the view if it is newer than the one known. Answered by <see cref="ViewAnswer"/>, or SessionExpired where
/// <paramref name="Session"/> (0: whoever has none) has ended: by a view from after its end a client would reach silos
/// that never heard that its memory was freed, and read zeros there.
/// </summary>
internal sealed record GetView(ulong IfNewerThan, SessionId Session = default) : CouncilRequest
{
    /// <summary>Whether the asker still has that view, so that <see cref="ViewAnswer.Change"/> is enough.</summary>
    public bool Changes { get; init; }

    /// <summary>The log index of the last <see cref="RevokedAnswer"/> that the session has acted on.</summary>
    internal ulong RevokedUpTo { get; init; }
}

/// <summary>
/// A silo asks what it has to drop, behind the sequence that it has dropped. Answered by <see cref="DropsAnswer"/>.
/// </summary>
internal sealed record GetDrops(SiloId Silo, Incarnation Incarnation, ulong After) : CouncilRequest;

/// <summary>
/// A silo asks which of the segments that it has something of were freed: a client that doesn't know yet that its
/// session is over may have written to one in an incarnation of the silo that was never told to drop it. Answered by
/// <see cref="DropsAnswer"/>, whose drops have the sequence 0: nothing to confirm.
/// </summary>
internal sealed record Audit(IReadOnlyList<SegmentId> Segments) : CouncilRequest;

/// <summary>
/// A silo asks which of the extents that it has pages of lie behind the end of their segments, or were given back: what
/// was cut off is dropped once, and a client that doesn't know yet that its session is over may write to it later.
/// Answered by <see cref="DropsAnswer"/>, whose drops have the sequence 0 and mean what the silo had when it asked: an
/// extent may be in use again since.
/// </summary>
internal sealed record AuditExtents(IReadOnlyList<ExtentId> Extents) : CouncilRequest;

/// <summary>An extent of a segment.</summary>
internal readonly record struct ExtentId(SegmentId Segment, uint Extent);

/// <summary>
/// A client renews its lease. Answered by a plain <see cref="CouncilAnswer"/>: None or SessionExpired.
/// </summary>
internal sealed record Heartbeat(SessionId Session) : CouncilRequest
{
    /// <summary>What the program reports about itself.</summary>
    internal ProgramStatus? Status { get; init; }
}

/// <summary>
/// A silo renews the leases of sessions that it heard of, at most <see cref="SessionClaim.BatchMax"/>. Answered by
/// <see cref="LeasesAnswer"/>: each one's renewal counter, 0 for sessions that have ended.
/// </summary>
internal sealed record RenewLeases(IReadOnlyList<SessionId> Sessions) : CouncilRequest;

/// <summary>
/// A silo says that it lives and which view it serves. Answered by <see cref="SiloHeartbeatAnswer"/>; StaleView: that
/// incarnation was replaced.
/// </summary>
internal sealed record SiloHeartbeat(SiloId Silo, Incarnation Incarnation, ulong ViewDecree) : CouncilRequest
{
    /// <summary>What the silo reports about itself. The leader notes it before the join too.</summary>
    internal SiloFacts Facts { get; init; } = SiloFacts.OfThisBuild;
}

/// <summary>The cluster's status as data. Answered by <see cref="StatusAnswer"/>.</summary>
internal sealed record Describe : CouncilRequest
{
    /// <summary>Whether the leader computes <see cref="ClusterStatus.Details"/>.</summary>
    internal bool WithDetails { get; init; } = true;
}

/// <summary>Segments in the order of their ids, behind one of them. Answered by <see cref="SegmentsAnswer"/>.</summary>
internal sealed record ListSegments(SegmentId After, int Max) : CouncilRequest
{
    /// <summary>Asks for <see cref="SegmentInfo.Tag"/> and <see cref="SegmentInfo.Tenant"/> too.</summary>
    internal bool WithTags { get; init; }

    /// <summary>Only those that this session owns or has open, if it is set.</summary>
    internal SessionId Session { get; init; }
}

/// <summary>
/// One segment, by key or, key zero, by id. A key is looked up as the tenant in <paramref name="Segment"/> sees it, if
/// there is one. Answered by <see cref="SegmentAnswer"/>.
/// </summary>
internal sealed record ShowSegment(UInt128 Key, SegmentId Segment) : CouncilRequest
{
    /// <summary>Asks for <see cref="SegmentInfo.Tag"/> and <see cref="SegmentInfo.Tenant"/> too.</summary>
    internal bool WithTags { get; init; }
}

/// <summary>Sessions in the order of their ids, behind one of them. Answered by <see cref="SessionsAnswer"/>.</summary>
internal sealed record ListSessions(SessionId After, int Max) : CouncilRequest;

/// <summary>
/// The view that the asked silo serves, whoever leads, and also where nobody does. Answered by
/// <see cref="ViewAnswer"/>; null: it has none yet.
/// </summary>
internal sealed record GetServedView : CouncilRequest;

/// <summary>
/// The sessions whose lease is over and that are kept all the same, the longest silence first. Answered by
/// <see cref="SilentAnswer"/>.
/// </summary>
internal sealed record ListSilent : CouncilRequest;
