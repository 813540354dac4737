using System.Globalization;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;

namespace Rum.Silo.Council;

/// <summary>
/// The leader's record of each session's lifecycle. It checks the steps that grains propose, and takes those itself
/// that no grain has proposed in time. An unresponsive session is kept for the grace period, unless a silo reports that
/// its process has exited. Only the expiry is a log entry, so mixed clusters decide the same.
/// </summary>
internal sealed partial class SessionLeases(SeatState seat, SessionEnds ends)
{
    private const string Exited = "its process had exited";

    private readonly LeaseTable _leases = new();
    private readonly LeaseClock _clock = new();
    private readonly List<(SessionId Session, ulong Counter)> _due = [];
    private readonly List<(SessionId Session, long SilentNs)> _stopped = [];
    private readonly HashSet<SessionId> _endedByGrains = [];

    // Sessions whose process has exited, with their renewal counters then. A later renewal disproves the report.
    private readonly Dictionary<SessionId, ulong> _exits = [];

    // A round of proposals has one time. Otherwise a lease that ends during the round would miss its grace period.
    private long _roundNs;

    // A command waits for a session to end. The next round then does not leave expiry to the grains, which are late.
    private bool _isAwaited;

    /// <summary>Sessions with a lease.</summary>
    public int Count => _leases.Count;

    private bool TrustsGrains => seat.Drive?.Defect == SeatDefect.TrustsGrains;

    private long ExpiryGraceNs =>
        !_isAwaited && seat.SessionsAreWatched() ? (long)seat.ExpiryGrace.TotalNanoseconds : 0;

    /// <summary>Returns the monotonic time at which a lease ends, or the lease clock must be read.</summary>
    public long ScheduleTurn()
    {
        long dueNs = _leases.NextDueNs();
        if (dueNs == long.MaxValue)
            return dueNs;
        long leftNs = dueNs + ExpiryGraceNs - ReadClock();
        return seat.NowNs + Math.Min(leftNs, _clock.Schedule(_leases.ShortestLeaseNs));
    }

    /// <summary>Nobody could renew while there was no leader: everyone gets a full lease.</summary>
    public void GrantAll()
    {
        long now = ReadClock();
        foreach (SessionId session in seat.Machine.Sessions)
        {
            if (seat.Machine.TryGetLease(session, out int its))
                _leases.Grant(session, seat.Drive?.Defect == SeatDefect.ForgetsLeases ? 1 : its * 1_000_000L, now);
        }
    }

    /// <summary>Whatever a session asks renews its lease.</summary>
    public void Renew(IEnumerable<Asked> round)
    {
        long now = ReadClock();
        foreach (Asked asked in round)
        {
            if (seat.IsForeign(asked))
                continue;
            SessionId session = asked.Request switch
            {
                Heartbeat beat => beat.Session,
                CommandRequest { Command: not Expire } command => command.Command.Speaker,
                _ => default,
            };
            if (session.Value != 0)
                _leases.Renew(session, now);
            var batch = (asked.Request as CountHeartbeats)?.Sessions ?? (asked.Request as RenewLeases)?.Sessions;
            foreach (SessionId one in batch ?? [])
                _leases.Renew(one, now);
        }
    }

    /// <summary>What a decree says of sessions.</summary>
    public void Learn(Command command, Result result, bool cameOrWent)
    {
        switch (command)
        {
            case OpenSession when result is SessionResult { Error: RumError.None } opened:
                _leases.Grant(opened.Session, opened.LeaseMs * 1_000_000L, ReadClock());
                if (cameOrWent)
                    seat.Log.LogSessionOpened(opened.Session.Value, ((OpenSession)command).ClientName, opened.LeaseMs);
                break;
            case CloseSession close when result.Error == RumError.None && Forget(close.Session):
                seat.Log.LogSessionClosed(close.Session.Value);
                break;
            case BeginRecovery or CommitRestore or FreeForRestore when result is RecoveryResult recovery:
                foreach ((SessionId session, string why) in recovery.Closed)
                {
                    Forget(session);
                    ends.Note(session, why);
                }
                break;
            case RevokeSegment revoke:
                seat.Log.LogSegmentRevoked(revoke.Segment.Value, revoke.Holder.Value);
                break;
            case Expire expire when Forget(expire.Session):
                seat.Counters.SessionsExpired++;
                seat.Log.LogSessionExpired(
                    expire.Session.Value,
                    ends.WhyEnded(expire.Session, "no heartbeat for its whole lease; its anonymous memory is freed"),
                    Proposer(_endedByGrains.Contains(expire.Session))
                );
                break;
        }
    }

    /// <summary>What nobody else proposed in its time, the leader does.</summary>
    public void ProposeExpiry(List<Proposal> proposals)
    {
        _leases.Due(_roundNs - ExpiryGraceNs, _due);
        _isAwaited = false;
        foreach ((SessionId session, _) in _due)
            TakeStep(session, byGrain: false, proposals);
        proposals.AddRange(_revocations.Select(static it => new Proposal(default, it)));
    }

    /// <summary>
    /// Takes the steps that grains propose, if this leader's clock and counters agree. True: an expiry must be
    /// committed first. If two activations propose one, the second finds the session ended, which changes nothing.
    /// </summary>
    public bool Review(IEnumerable<SessionClaim> claims, List<Proposal> proposals)
    {
        int before = proposals.Count;
        foreach ((SessionId session, SessionStep step, ulong counter) in claims)
        {
            if (step == SessionStep.Exit)
                NoteExit(session, counter);
            if (step != SessionStep.None && _leases.IsDue(session, counter, _roundNs))
                TakeStep(session, byGrain: step != SessionStep.Exit, proposals);
            else if (step == SessionStep.Expire && TrustsGrains && seat.Machine.IsOpen(session))
                proposals.Add(new Proposal(default, new Expire(session, counter)));
        }
        return proposals.Count > before;
    }

    public SessionStanding StandingOf(SessionId session) =>
        LifeOf(session) is { Phase: not SessionPhase.Expired } life ? life.StandingAt(ReadClock()) : default;

    public StandingsAnswer StandingsOf(IEnumerable<SessionId> sessions) =>
        new(seat.Machine.Decree, seat.Machine.ViewDecree, seat.SessionsAreWatched(), [.. sessions.Select(StandingOf)]);

    /// <summary>The renewal counters of sessions.</summary>
    public LeasesAnswer CountersOf(IEnumerable<SessionId> sessions) =>
        new(RumError.None, "", seat.Machine.Decree, seat.Machine.ViewDecree, [.. sessions.Select(_leases.CounterOf)]);

    /// <summary>Comes first in each round of proposals.</summary>
    public void BeginRound()
    {
        _roundNs = ReadClock();
        _endedByGrains.Clear();
        _revocations.Clear();
        SuspectDue(_roundNs - ExpiryGraceNs);
    }

    /// <summary>Sessions that are silent and kept.</summary>
    public SilentAnswer ListSilent()
    {
        _leases.Silent(ReadClock(), _stopped);
        return new SilentAnswer(
            RumError.None,
            "",
            seat.Machine.Decree,
            seat.Machine.ViewDecree,
            [
                .. _stopped.Select(one => new SilentSession(
                    one.Session,
                    one.SilentNs / 1_000_000,
                    seat.Machine.AnonymousOf(one.Session)
                )),
            ],
            (long)seat.LeaseGrace.TotalMilliseconds
        );
    }

    // Whether an active session would get a grace period depends on what it is doing.
    private SessionLife LifeOf(SessionId session)
    {
        SessionLife life = _leases.LifeOf(session);
        long graceNs = seat.Machine.MayBeSilent(session) ? (long)seat.LeaseGrace.TotalNanoseconds : 0;
        return life.Phase == SessionPhase.Active ? life with { GraceNs = graceNs } : life;
    }

    private void TakeStep(SessionId session, bool byGrain, List<Proposal> proposals)
    {
        if (TrySuspect(session, _roundNs, byGrain) || LifeOf(session).StepAt(_roundNs) != SessionStep.Expire)
            return;
        proposals.Add(new Proposal(default, new Expire(session, _leases.CounterOf(session))));
        if (byGrain)
            _endedByGrains.Add(session);
    }

    private bool TrySuspect(SessionId session, long nowNs, bool byGrain)
    {
        SessionLife life = LifeOf(session);
        if (life.StepAt(nowNs) != SessionStep.Suspect || !_leases.TryKeep(session, life.GraceNs))
            return false;
        seat.Log.LogSessionSilent(session.Value, Text(seat.LeaseGrace), Proposer(byGrain));
        seat.Journal.Silent(session);
        seat.Journal.Named.Add("session", seat.Machine.Holdings.Find(session), "is unresponsive");
        if (HasExited(session))
            End(session, Exited);
        return true;
    }

    private void NoteExit(SessionId session, ulong counter)
    {
        if (counter == 0 || counter != _leases.CounterOf(session))
            return;
        _exits[session] = counter;
        if (_leases.LifeOf(session).Phase == SessionPhase.Unresponsive)
            End(session, Exited);
    }

    private bool HasExited(SessionId session) =>
        _exits.TryGetValue(session, out ulong counter) && counter == _leases.CounterOf(session);

    private bool Forget(SessionId session)
    {
        _exits.Remove(session);
        return _leases.Remove(session);
    }

    private void SuspectDue(long nowNs)
    {
        _leases.Due(nowNs, _due);
        foreach ((SessionId session, _) in _due)
            TrySuspect(session, nowNs, byGrain: false);
    }

    private static string Proposer(bool byGrain) => byGrain ? "its grain" : "the leader";

    private long ReadClock() => _clock.Read(seat.NowNs);

    private static string Text(TimeSpan time) =>
        time.TotalMinutes < 2
            ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0} s")
            : string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0} min");
}
