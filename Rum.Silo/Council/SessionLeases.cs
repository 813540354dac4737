using System.Globalization;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;

namespace Rum.Silo.Council;

/// <summary>
/// The leases that a leader keeps in its own memory. Sessions whose lease is over are kept for a while: a program that
/// was stopped, or a machine that sleeps. They end as soon as somebody needs what they have: a segment that they write,
/// or their room, the longest silence first. All of that is the leader's own judgement; what is decided is an expiry as
/// ever, so a cluster of two versions decides the same.
/// </summary>
internal sealed class SessionLeases(SeatState seat, SessionEnds ends)
{
    // More than these don't wait: each is some state in every seat.
    private const int SilentMax = 1024;

    // So long an answer that was made before room was taken may still be asked for again.
    private const long TookNs = 2_000_000_000;

    // Between two looks whether copies of other memory lack room.
    private const long CopiesNs = 500_000_000;

    private readonly LeaseTable _leases = new();
    private readonly LeaseClock _clock = new();
    private readonly List<(SessionId Session, ulong Counter)> _due = [];
    private readonly List<(SessionId Session, long SilentNs)> _stopped = [];
    private long _tookNs = long.MinValue / 2,
        _copiesAtNs;

    // A round of proposals has one time. Otherwise a lease that ends during the round would miss its grace period.
    private long _roundNs;

    // A command waits for a session to end. The next round then does not leave expiry to the grains, which are late.
    private bool _isAwaited;

    /// <summary>Sessions with a lease.</summary>
    public int Count => _leases.Count;

    private long ExpiryGraceNs =>
        !_isAwaited && seat.SessionsAreWatched() ? (long)seat.ExpiryGrace.TotalNanoseconds : 0;

    /// <summary>Returns the monotonic time at which a lease ends, or the lease clock must be read.</summary>
    public long ScheduleTurn()
    {
        long dueNs = _leases.NextDueNs(out long shortestLeaseNs);
        if (dueNs == long.MaxValue)
            return dueNs;
        long leftNs = dueNs + ExpiryGraceNs - ReadClock();
        return seat.NowNs + Math.Min(leftNs, _clock.Schedule(shortestLeaseNs));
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
            if (asked.Request is not RenewLeases batch)
                continue;
            foreach (SessionId one in batch.Sessions)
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
            case CloseSession close when result.Error == RumError.None && _leases.Remove(close.Session):
                seat.Log.LogSessionClosed(close.Session.Value);
                break;
            case BeginRecovery or CommitRestore or FreeForRestore when result is RecoveryResult recovery:
                foreach ((SessionId session, string why) in recovery.Closed)
                {
                    _leases.Remove(session);
                    ends.Note(session, why);
                }
                break;
            case Expire expire when _leases.Remove(expire.Session):
                seat.Counters.SessionsExpired++;
                seat.Log.LogSessionExpired(
                    expire.Session.Value,
                    ends.WhyEnded(expire.Session, "no heartbeat for its whole lease; its anonymous memory is freed")
                );
                break;
        }
    }

    /// <summary>What nobody else proposed in its time, the leader does.</summary>
    public void ProposeExpiry(List<Proposal> proposals)
    {
        _leases.Due(_roundNs - ExpiryGraceNs, _due);
        _isAwaited = false;
        foreach ((SessionId session, ulong counter) in _due)
            proposals.Add(new Proposal(default, new Expire(session, counter)));
    }

    /// <summary>
    /// Proposes the end of those of these sessions that are due. False: none is any more, ended by then, or renewed.
    /// Two may judge the same session in one decree: the second expiry finds it ended, which changes nothing.
    /// </summary>
    public bool ProposeJudged(JudgeLeases judge, List<Proposal> proposals)
    {
        int before = proposals.Count;
        foreach (LeaseMark mark in judge.Marks)
        {
            if (_leases.IsDue(mark.Session, mark.Counter, _roundNs))
                proposals.Add(new Proposal(default, new Expire(mark.Session, mark.Counter)));
        }
        return proposals.Count > before;
    }

    /// <summary>The renewal counters of sessions.</summary>
    public LeasesAnswer CountersOf(IEnumerable<SessionId> sessions) =>
        new(RumError.None, "", seat.Machine.Decree, seat.Machine.ViewDecree, [.. sessions.Select(_leases.CounterOf)]);

    /// <summary>Those whose lease has just ended are kept, once. Comes first in each round of proposals.</summary>
    public void KeepSilent()
    {
        long now = _roundNs = ReadClock();
        if (seat.LeaseGrace <= TimeSpan.Zero)
            return;
        _leases.Due(now, _due);
        foreach ((SessionId session, _) in _due)
        {
            if (!seat.Machine.MayBeSilent(session) || !_leases.TryKeep(session, (long)seat.LeaseGrace.TotalNanoseconds))
                continue;
            seat.Log.LogSessionSilent(session.Value, Text(seat.LeaseGrace));
            seat.Journal.Silent(session);
            seat.Journal.Named.Add("session", seat.Machine.Holdings.Find(session), "is unresponsive");
        }
        if (_due.Count == 0 && now < _copiesAtNs)
            return;
        _copiesAtNs = now + CopiesNs;
        _leases.Silent(now, _stopped);
        if (_stopped.Count == 0)
            return;
        for (int i = 0; i < _stopped.Count - SilentMax; i++)
            End(_stopped[i], $"more than {SilentMax} programs were unresponsive");
        SessionId inTheWay = seat.Machine.EndForCopies([.. _stopped.Select(static one => one.Session)]);
        if (inTheWay.Value != 0)
            End(_stopped.Find(one => one.Session == inTheWay), "its capacity was needed for re-replication");
    }

    /// <summary>
    /// Whether a command waits for silent sessions to end: those that have what it asks for are ended now.
    /// </summary>
    public bool MustEndFor(Command command)
    {
        if (command is not (Open or Free or BeginRestore))
            return false;
        IReadOnlyList<SessionId> holders = seat.Machine.HoldersAgainst(command);
        _isAwaited |= holders.Count > 0;
        if (holders.Count == 0 || seat.LeaseGrace <= TimeSpan.Zero)
            return false;
        if (seat.Drive?.Defect == SeatDefect.TakesFromTheLiving)
        {
            foreach (SessionId holder in holders.Where(_leases.Remove))
                _leases.Grant(holder, 1, 0);
            return true;
        }
        _leases.Silent(_roundNs, _stopped);
        if (!holders.All(holder => _stopped.Exists(silent => silent.Session == holder)))
            return false;
        string why =
            command is BeginRestore
                ? "a snapshot was restored"
                : $"a segment that it had open for writing was requested by {Name(command.Speaker)}";
        foreach ((SessionId Session, long) silent in _stopped)
        {
            if (holders.Contains(silent.Session))
                End(silent, why);
        }
        return true;
    }

    /// <summary>What is said of a result beyond what was decided.</summary>
    public Result Explain(Command command, Result result) =>
        result.Error switch
        {
            RumError.OutOfMemory => MakeRoom(command, result),
            RumError.ShardLost when command is RestoreSegment => ReleaseLostShards(result),
            RumError.SessionExpired => result with { Message = ends.WhyEnded(command.Speaker, result.Message) },
            _ => result,
        };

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

    /// <summary>
    /// The answer to a command: where there was no room for it, but is when silent sessions end, they do, and who asks
    /// again finds it.
    /// </summary>
    private Result MakeRoom(Command command, Result result)
    {
        if (seat.LeaseGrace <= TimeSpan.Zero)
            return result;
        long now = seat.NowNs;
        _leases.Silent(ReadClock(), _stopped);
        // Where a tenant has all that it may have, the ends of others' sessions don't help.
        if (seat.Machine.IsOverQuota(command))
            _stopped.RemoveAll(one => KeyOwner.Of(one.Session.Value) != CouncilMachine.PayerOf(command));
        else
            _stopped.RemoveAll(one => seat.Machine.AnonymousOf(one.Session) == 0);
        SessionId[] silent = [.. _stopped.Select(static one => one.Session)];
        string who = command is OpenSession open ? $"another program of tenant {open.Tenant}" : Name(command.Speaker);
        int count = silent.Length == 0 ? 0 : seat.Machine.EndsForRoom(command, silent);
        for (int i = 0; i < count; i++)
            End(_stopped[i], $"its capacity was needed by {who}");
        if (count > 0)
            _tookNs = now;
        return now - _tookNs < TookNs
            ? new Result(
                RumError.Pending,
                $"{result.Message} Memory of unresponsive programs is being freed; try again.",
                result.Decree
            )
            : result;
    }

    // Programs that crashed together with a silo must not keep a restore from using its shards.
    private Result ReleaseLostShards(Result result)
    {
        _leases.Silent(ReadClock(), _stopped);
        foreach ((SessionId, long) silent in _stopped.Where(one => seat.Machine.HoldsLostShard(one.Session)))
            End(silent, "it had lost pages in shards that a restore needed");
        return seat.Machine.Sessions.Any(seat.Machine.HoldsLostShard)
            ? result with
            {
                Error = RumError.Pending,
                Message = $"{result.Message} Stop the programs whose memory lost pages (rum session list).",
            }
            : result;
    }

    private void End((SessionId Session, long SilentNs) silent, string why)
    {
        _leases.Release(silent.Session);
        _isAwaited = true;
        string time = Text(TimeSpan.FromMicroseconds(silent.SilentNs / 1000));
        ends.Note(
            silent.Session,
            $"its program sent no heartbeat for {time}, and {why}. Its anonymous memory was freed."
        );
    }

    private long ReadClock() => _clock.Read(seat.NowNs);

    private static string Name(SessionId session) => session.Value == 0 ? "an operator" : session.ToString();

    private static string Text(TimeSpan time) =>
        time.TotalMinutes < 2
            ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0} s")
            : string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0} min");
}
