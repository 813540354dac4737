using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>The leader's part in pausing writes for orderly stops: it delays commands, and ends the pause.</summary>
internal sealed class WritePauseWatch(SeatState seat, Func<MissingSilos> findMissing)
{
    private const long LookAgainNs = 100_000_000;

    private long _lookNs;

    /// <summary>A silo that responds again causes no log entry, so a pause is looked at by the clock.</summary>
    public long DueNs => seat.Machine.Pause.IsActive ? _lookNs : long.MaxValue;

    public void Propose(List<Proposal> proposals)
    {
        long now = seat.NowNs;
        if (now < DueNs)
            return;
        MissingSilos missing = findMissing();
        if (seat.Machine.Pause.CanResume(missing))
            proposals.Add(new Proposal(default, new ResumeWrites(missing)));
        // At most a twentieth of the leader's time, however many segments are paused.
        _lookNs = seat.NowNs + Math.Max(LookAgainNs, 20 * (seat.NowNs - now));
    }

    /// <summary>Why a command must wait, as its answer; null if it need not.</summary>
    public Result? Objection(Command command) =>
        seat.Machine.Pause.Delays(command)
            ? new Result(
                RumError.Pending,
                ReleasedWording.WaitPrefix + "silos were told to stop, and this change would be lost; start them again",
                seat.Machine.Decree
            )
            : null;
}
