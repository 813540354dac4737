using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <content>Cuts the grace period short for commands that need what unresponsive sessions hold.</content>
internal sealed partial class SessionLeases
{
    /// <summary>
    /// Whether a command waits for silent sessions to end: those that have what it asks for are ended now.
    /// </summary>
    public bool MustEndFor(Command command)
    {
        if (command is not (Open or Free or BeginDraft or BeginRestore))
            return false;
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

    /// <summary>
    /// The answer to a command: where there was no room for it, but is when silent sessions end, they do, and who asks
    /// again finds it.
    /// </summary>
    private Result MakeRoom(Command command, Result result)
    {
        if (seat.LeaseGrace <= TimeSpan.Zero)
            return result;
        long now = seat.NowNs;
        FindUnresponsive(ReadClock());
        // Where a tenant has all that it may have, the ends of others' sessions don't help.
        if (seat.Machine.IsOverQuota(command))
            _stopped.RemoveAll(one => KeyOwner.Of(one.Session.Value) != CouncilMachine.PayerOf(command));
        else
            _stopped.RemoveAll(one =>
                seat.Machine.AnonymousOf(one.Session) == 0 && !seat.Machine.ReadsSuperseded(one.Session)
            );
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
        FindUnresponsive(ReadClock());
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

    // A command that needs what such sessions hold does not wait for their grains.
    private void FindUnresponsive(long nowNs)
    {
        SuspectDue(nowNs);
        _leases.Silent(nowNs, _stopped);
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

    private static string Name(SessionId session) => session.Value == 0 ? "an operator" : session.ToString();
}
