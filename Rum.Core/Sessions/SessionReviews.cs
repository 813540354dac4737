namespace Rum.Core.Council;

// What session grains and the leader tell each other. None of it enters the log, except the expiry that may follow.

internal enum SessionPhase : byte
{
    /// <summary>Or closed, or unknown.</summary>
    Expired,
    Active,
    Unresponsive,
}

/// <summary>A step of a session's lifecycle that its host proposes.</summary>
internal enum SessionStep : byte
{
    None,
    Suspect,
    Expire,

    /// <summary>Its process has exited, so it gets no grace period. See <see cref="WatchExit"/>.</summary>
    Exit,
}

/// <summary>A proposal and the renewal counter that it is based on. Without a step it is a question.</summary>
internal readonly record struct SessionClaim(SessionId Session, SessionStep Step, ulong Counter)
{
    /// <summary>So many sessions fit into one request.</summary>
    public const int BatchMax = 200;
}

/// <summary>A session's lifecycle in terms that hold on any clock. The default is a session that has ended.</summary>
internal readonly record struct SessionStanding(
    SessionPhase Phase,
    ulong Counter,
    long LeaseMs,
    long GraceMs,
    long SilentMs
)
{
    /// <summary>When it expires at the latest, unless a heartbeat arrives.</summary>
    public long ExpiresInMs => Math.Max(0, LeaseMs + GraceMs - SilentMs);
}

/// <summary>
/// Renews at most <see cref="SessionClaim.BatchMax"/> leases. Answered by <see cref="StandingsAnswer"/>.
/// </summary>
internal sealed record CountHeartbeats(IReadOnlyList<SessionId> Sessions) : CouncilRequest;

/// <summary>
/// At most <see cref="SessionClaim.BatchMax"/> proposals, which the leader carries out if its own clock and counters
/// agree. Answered by <see cref="StandingsAnswer"/> after that.
/// </summary>
internal sealed record ReviewSessions(IReadOnlyList<SessionClaim> Claims) : CouncilRequest;

/// <summary>The leader's record of each session, in the order of the request.</summary>
/// <param name="GrainsHost">False: the leader hosts the lifecycle, so heartbeats should go directly to it.</param>
internal sealed record StandingsAnswer(
    ulong Decree,
    ulong ViewDecree,
    bool GrainsHost,
    IReadOnlyList<SessionStanding> Standings
) : CouncilAnswer(RumError.None, "", Decree, ViewDecree);

/// <summary>
/// Announces a TCP connection from this port, which the kernel closes when the session's process exits. The silo that
/// receives the request answers it itself, with the address to connect to as the message.
/// </summary>
internal sealed record WatchExit(SessionId Session, ushort Port) : CouncilRequest;
