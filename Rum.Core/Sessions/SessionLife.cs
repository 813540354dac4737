using Rum.Core.Council;

namespace Rum.Core.Sessions;

/// <summary>
/// The lifecycle of a session, as a pure state machine. A grain hosts it in a <see cref="SessionWatch"/>. The leader
/// runs it in its <see cref="LeaseTable"/>, to check what grains propose, and as the host where there is no grain.
/// <code>
/// Active --lease ends--> Unresponsive --grace ends--> Expired
///    ^------heartbeat--------'
/// </code>
/// </summary>
/// <param name="Counter">Rises with each renewal under one leader.</param>
/// <param name="SeenNs">The last renewal, by its host's clock.</param>
internal readonly record struct SessionLife(SessionPhase Phase, ulong Counter, long LeaseNs, long GraceNs, long SeenNs)
{
    private const long NsPerMs = 1_000_000;

    public long LeaseEndsNs => Add(SeenNs, LeaseNs);

    /// <summary>When the next step is due.</summary>
    public long DueNs => Phase == SessionPhase.Unresponsive ? Add(LeaseEndsNs, GraceNs) : LeaseEndsNs;

    /// <summary>Continues another host's state. Its time on the way only delays the next step.</summary>
    public static SessionLife From(SessionStanding it, long nowNs) =>
        new(it.Phase, it.Counter, it.LeaseMs * NsPerMs, it.GraceMs * NsPerMs, nowNs - (it.SilentMs * NsPerMs));

    public SessionStanding StandingAt(long nowNs) =>
        new(Phase, Counter, LeaseNs / NsPerMs, GraceNs / NsPerMs, Math.Max(0, nowNs - SeenNs) / NsPerMs);

    public SessionStep StepAt(long nowNs) =>
        Phase == SessionPhase.Expired || nowNs < DueNs ? SessionStep.None
        : Phase == SessionPhase.Active && GraceNs > 0 ? SessionStep.Suspect
        : SessionStep.Expire;

    /// <summary>A clock that steps back does not shorten a lease.</summary>
    public SessionLife Renewed(long nowNs)
    {
        Invariant.Check(Phase != SessionPhase.Expired);
        return this with { Phase = SessionPhase.Active, Counter = Counter + 1, SeenNs = Math.Max(SeenNs, nowNs) };
    }

    public SessionLife Suspected(long graceNs)
    {
        Invariant.Check(Phase == SessionPhase.Active);
        return this with { Phase = SessionPhase.Unresponsive, GraceNs = graceNs };
    }

    private static long Add(long atNs, long lengthNs) =>
        atNs > long.MaxValue - lengthNs ? long.MaxValue : atNs + lengthNs;
}
