using Orleans.Runtime.Services;
using Rum.FastPath.Linux;
using Rum.Grains.Placement;
using Rum.Silo.Usage;

namespace Rum.Grains.Sessions;

/// <summary>Takes a session's state from one activation to the next. Any thread.</summary>
internal sealed class SessionMover(IServiceProvider services, SessionHomes homes, IGrainFactory grains)
    : GrainServiceClient<ISessionCensus>(services)
{
    private const int AttemptsMax = 30;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2),
        RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>Ends when the grain has left. If the silo refuses or the task fails, the grain stays.</summary>
    public async Task MoveAsync(SessionGrain grain, SiloAddress to)
    {
        byte[] track = SessionPayloads.Encode(grain.Track, withHistory: true, MonotonicClock.NowNs);
        // A leader that has just died still looks like a good home.
        Task<bool> accepts = GetGrainService(to).AcceptAsync(grain.Session, track);
        accepts.Ignore();
        if (!await accepts.WaitAsync(Patience))
            return;
        grain.GrainContext.Migrate(GrainRing.Hint(to));
        await grain.GrainContext.Deactivated.ConfigureAwait(false);
    }

    /// <summary>
    /// Gives the statistics to the next activation. Orleans drops the state of a migration that fails, and deactivates
    /// a grain on a healthy silo when the silo with its directory entry leaves.
    /// </summary>
    public void HandOver(ulong session, ProgramTrack track, Task after) =>
        Task.Run(() => HandOverAsync(session, track, after)).Ignore();

    private async Task HandOverAsync(ulong session, ProgramTrack track, Task after)
    {
        RequestContext.Clear();
        await after.ConfigureAwait(false);
        for (int i = 0; i < AttemptsMax && !homes.IsLeaving; i++)
        {
            Task call = grains
                .GetGrain<ISessionLifecycle>(GrainKeys.OfSession(session))
                .InheritAsync(SessionPayloads.Encode(track, withHistory: true, MonotonicClock.NowNs));
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.IsCompletedSuccessfully)
                return;
            await Task.Delay(RetryPause).ConfigureAwait(false);
        }
    }
}
