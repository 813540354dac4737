using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Silo.Council;

/// <content>
/// Commands that need what unresponsive sessions hold. Such a program may be alive, so it gives up a named segment that
/// another one asks for, and never its anonymous memory.
/// </content>
internal sealed partial class SessionLeases
{
    // Proposed in the round that found their holders unresponsive, so that no heartbeat is answered in between.
    private readonly HashSet<RevokeSegment> _revocations = [];

    /// <summary>Whether a command waits until its segment has been taken from unresponsive sessions.</summary>
    public bool MustTakeOverFor(Command command)
    {
        IReadOnlyList<SessionId> holders = seat.Machine.HoldersAgainst(command);
        _isAwaited |= holders.Count > 0;
        if (holders.Count == 0 || seat.LeaseGrace <= TimeSpan.Zero)
            return false;
        if (seat.Drive?.Defect == SeatDefect.TakesFromTheLiving)
        {
            foreach (SessionId holder in holders.Where(_leases.Remove))
            {
                _leases.Grant(holder, 1, 0);
                _leases.TryKeep(holder, 1);
            }
            return true;
        }
        FindUnresponsive(_roundNs);
        if (!holders.All(holder => _stopped.Exists(silent => silent.Session == holder)))
            return false;
        foreach (SessionId holder in holders.Where(it => !HasExited(it)))
        {
            if (seat.Machine.Revocation(command, holder) is { } revocation)
                _revocations.Add(revocation);
            else
                End(holder, $"a segment that it had open for writing was requested by {Name(command.Speaker)}");
        }
        return true;
    }

    /// <summary>What is said of a result beyond what was decided.</summary>
    public Result Explain(Command command, Result result) =>
        result.Error switch
        {
            RumError.OutOfMemory or RumError.ShardLost => ExplainShortage(command, result),
            RumError.SessionExpired => result with { Message = ends.WhyEnded(command.Speaker, result.Message) },
            _ => result,
        };

    private Result ExplainShortage(Command command, Result result)
    {
        FindUnresponsive(ReadClock());
        // Where a tenant has all that it may have, others' sessions are not in its way.
        if (seat.Machine.IsOverQuota(command))
            _stopped.RemoveAll(one => KeyOwner.Of(one.Session.Value) != CouncilMachine.PayerOf(command));
        // Programs that lost power together with their silos report no exit, and have nothing left to keep.
        foreach ((SessionId session, _) in _stopped.Where(one => seat.Machine.HasLostAll(one.Session)))
            End(session, "the silos had lost all of its pages");
        if (_stopped.Exists(one => _leases.LifeOf(one.Session).GraceNs == 0))
            return Pending(result, "Memory of programs that have exited is being freed; try again.");
        if (command is RestoreSegment && result.Error == RumError.ShardLost)
        {
            return seat.Machine.Sessions.Any(seat.Machine.HoldsLostShard)
                ? Pending(result, $"Stop the programs whose memory lost pages, or run: {Advice.CloseDamaged}")
                : result;
        }
        if (_stopped.Count == 0 || result.Error == RumError.ShardLost)
            return result;
        string held = ByteText.Format(_stopped.Sum(one => seat.Machine.AnonymousOf(one.Session)));
        return result with
        {
            Message =
                $"{result.Message} Unresponsive programs hold {held}, which is kept for {Text(seat.LeaseGrace)} "
                + $"because they may only be paused; {Advice.ListSessions} shows them.",
        };
    }

    private static Result Pending(Result result, string why) =>
        new(RumError.Pending, $"{result.Message} {why}", result.Decree);

    // A command that needs what such sessions hold does not wait for their grains.
    private void FindUnresponsive(long nowNs)
    {
        SuspectDue(nowNs);
        _leases.Silent(nowNs, _stopped);
    }

    // Cuts an unresponsive session's grace period short.
    private void End(SessionId session, string why)
    {
        string time = Text(TimeSpan.FromMilliseconds(_leases.LifeOf(session).StandingAt(ReadClock()).SilentMs));
        _leases.Release(session);
        _isAwaited = true;
        ends.Note(session, $"its program sent no heartbeat for {time}, and {why}. Its anonymous memory was freed.");
    }

    private static string Name(SessionId session) => session.Value == 0 ? "a command" : session.ToString();
}
