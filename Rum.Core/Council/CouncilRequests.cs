namespace Rum.Core.Council;

// What travels in Control frames: the requests. Encoded by CouncilCodec; CouncilMachine.Apply and CouncilMachine.Query
// answer them.

/// <summary>A request to the council.</summary>
internal abstract record CouncilRequest
{
    /// <summary>
    /// What to ask instead when a 0.1 silo cannot decode this request; null if there is no such form.
    /// </summary>
    internal virtual CouncilRequest? ReleasedForm => null;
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

    internal override CouncilRequest? ReleasedForm =>
        Command.Tag is null ? null : this with { Command = Command with { Tag = null } };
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
    /// <summary>What the program reports about itself. Silos before 0.3 refuse a heartbeat that has it.</summary>
    internal ProgramStatus? Status { get; init; }
}

/// <summary>
/// A silo renews the leases of sessions that it heard of, at most <see cref="LeaseMark.BatchMax"/>. Answered by
/// <see cref="LeasesAnswer"/>: each one's renewal counter, 0 for sessions that have ended.
/// </summary>
internal sealed record RenewLeases(IReadOnlyList<SessionId> Sessions) : CouncilRequest;

/// <summary>
/// Proposes the expiry of those sessions that were not renewed since the counter was seen and whose lease is over, at
/// most
/// <see cref="LeaseMark.BatchMax"/>. The council's own clock judges, so who has heard nothing for its own reasons ends
/// nobody. Answered as <see cref="RenewLeases"/>.
/// </summary>
internal sealed record JudgeLeases(IReadOnlyList<LeaseMark> Marks) : CouncilRequest;

/// <summary>A lease as somebody saw it.</summary>
internal readonly record struct LeaseMark(SessionId Session, ulong Counter)
{
    /// <summary>So many fit into one request.</summary>
    public const int BatchMax = 200;
}

/// <summary>
/// A silo says that it lives and which view it serves. Answered by <see cref="SiloHeartbeatAnswer"/>; StaleView: that
/// incarnation was replaced.
/// </summary>
internal sealed record SiloHeartbeat(SiloId Silo, Incarnation Incarnation, ulong ViewDecree) : CouncilRequest
{
    /// <summary>
    /// What the silo reports about itself; null from a 0.1 silo. The leader notes it before the join too.
    /// </summary>
    internal SiloFacts? Facts { get; init; }

    internal override CouncilRequest? ReleasedForm => Facts is null ? null : this with { Facts = null };
}

/// <summary>
/// Somebody with another way of looking doubts an incarnation of a silo: the leader listens to it more closely
/// (<see cref="Sessions.SilenceTable.Probe"/>). A hint: it removes nobody by itself. Answered by a plain
/// <see cref="CouncilAnswer"/>: None, or StaleView when that incarnation is not in the cluster.
/// </summary>
internal sealed record DoubtSilo(SiloId Silo, Incarnation Incarnation) : CouncilRequest;

/// <summary>The cluster's status as data. Answered by <see cref="StatusAnswer"/>.</summary>
internal sealed record Describe : CouncilRequest
{
    /// <summary>Whether the client can decode <see cref="ClusterStatus.Details"/>.</summary>
    internal bool WithDetails { get; init; } = true;

    /// <summary>Asks as 0.2 does, which cannot decode <see cref="RecoveryStatus.SnapshotProblems"/>.</summary>
    internal bool OmitsProblems { get; init; }

    internal bool WithProblems => WithDetails && !OmitsProblems;

    /// <summary>Asks as 0.3 does, which cannot decode <see cref="ClusterDetails.Offers"/>.</summary>
    internal bool OmitsFleet { get; init; }

    internal bool WithFleet => WithProblems && !OmitsFleet;

    internal override CouncilRequest? ReleasedForm => WithDetails ? this with { WithDetails = false } : null;
}

/// <summary>Segments in the order of their ids, behind one of them. Answered by <see cref="SegmentsAnswer"/>.</summary>
internal sealed record ListSegments(SegmentId After, int Max) : CouncilRequest
{
    /// <summary>Asks for <see cref="SegmentInfo.Tag"/> and <see cref="SegmentInfo.Tenant"/> too.</summary>
    internal bool WithTags { get; init; }

    /// <summary>Only those that this session owns or has open, if it is set. A leader before 0.4 lists all.</summary>
    internal SessionId Session { get; init; }

    internal override CouncilRequest? ReleasedForm =>
        WithTags || Session != default ? new ListSegments(After, Max) : null;
}

/// <summary>
/// One segment, by key or, key zero, by id. A key is looked up as the tenant in <paramref name="Segment"/> sees it, if
/// there is one. Answered by <see cref="SegmentAnswer"/>.
/// </summary>
internal sealed record ShowSegment(UInt128 Key, SegmentId Segment) : CouncilRequest
{
    /// <summary>Asks for <see cref="SegmentInfo.Tag"/> and <see cref="SegmentInfo.Tenant"/> too.</summary>
    internal bool WithTags { get; init; }

    internal override CouncilRequest? ReleasedForm => WithTags ? this with { WithTags = false } : null;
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
