using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.Grains.Placement;

namespace Rum.Grains.Sessions;

/// <summary>
/// Has the leader count the heartbeats that arrive at this silo, and delivers each to its grain. The answer waits for
/// the leader but not for the grain, so a grain that is slow or dead cannot cost a program its lease. Any thread.
/// </summary>
internal sealed class HeartbeatRelay
{
    private const int DeliveriesMax = 16_384;
    private const long BypassMs = 1000;

    // A program that cannot reach its grain's silo comes back, and is served here for up to this long.
    private const long RedirectPauseMs = 30_000;

    private readonly GrainCouncil _council;
    private readonly IGrainFactory _grains;
    private readonly SessionHomes _homes;
    private readonly TimeSpan _patience;
    private readonly LeaderBatches<SessionId> _batches;
    private readonly HashSet<SessionId> _redirected = [];
    private (ulong View, long Period) _redirectedIn;
    private long _bypassUntilMs;
    private int _deliveries;

    public HeartbeatRelay(GrainCouncil council, IGrainFactory grains, SessionHomes homes, TimeSpan patience)
    {
        (_council, _grains, _homes, _patience) = (council, grains, homes, patience);
        _batches = new(CountAsync);
    }

    private bool IsBypassed => Environment.TickCount64 < Volatile.Read(ref _bypassUntilMs);

    /// <summary>
    /// Calls <paramref name="answer"/> once, with null if the heartbeat must go directly to the leader. Throws if the
    /// grain did not take it.
    /// </summary>
    public async Task RelayAsync(
        SessionId session,
        ProgramStatus? status,
        bool mayRedirect,
        Action<CouncilAnswer?> answer
    )
    {
        // For a session that has ended, the leader's own answer says why. Grain calls must start in the thread pool.
        if (
            IsBypassed
            || Volatile.Read(ref _deliveries) >= DeliveriesMax
            || await _batches.AskAsync(session).ConfigureAwait(ConfigureAwaitOptions.ForceYielding)
                is not { Answer: { GrainsHost: true } counted, Standing: { Phase: not SessionPhase.Expired } standing }
        )
        {
            answer(null);
            return;
        }
        string? home = mayRedirect ? Redirect(session, standing, counted.ViewDecree) : null;
        answer(new(home is null ? RumError.None : RumError.NotLeader, home ?? "", counted.Decree, counted.ViewDecree));
        Interlocked.Increment(ref _deliveries);
        try
        {
            await _grains
                .GetGrain<ISessionLifecycle>(GrainKeys.OfSession(session.Value))
                .HeartbeatAsync(SessionPayloads.Encode(standing, status))
                .ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _deliveries);
        }
    }

    // Programs stay with the silo that answered last, so later heartbeats are local calls there. They return to the
    // leader for each new view.
    private string? Redirect(SessionId session, SessionStanding standing, ulong view)
    {
        if (
            standing.LeaseMs < SessionCourse.RedirectLeaseMsMin
            || _homes.Find(session.Value) is not { IsHere: false } home
        )
            return null;
        lock (_redirected)
        {
            (ulong, long) now = (view, Environment.TickCount64 / RedirectPauseMs);
            if (now != _redirectedIn)
                _redirected.Clear();
            _redirectedIn = now;
            return _redirected.Add(session) ? home.Member.Endpoint : null;
        }
    }

    private async Task<StandingsAnswer?> CountAsync(SessionId[] sessions)
    {
        if (IsBypassed)
            return null;
        CouncilAnswer answer = await _council.AskAsync(new CountHeartbeats(sessions), _patience).ConfigureAwait(false);
        if (answer is not StandingsAnswer { GrainsHost: true })
            Volatile.Write(ref _bypassUntilMs, Environment.TickCount64 + BypassMs);
        return answer as StandingsAnswer;
    }
}
