using Microsoft.Extensions.Logging;
using Rum.FastPath.Linux;
using Rum.Grains.Placement;

namespace Rum.Grains.Sessions;

/// <inheritdoc cref="ISessionCensus"/>
internal sealed class SessionCensus(
    GrainId id,
    Orleans.Runtime.Silo silo,
    ILoggerFactory loggers,
    SessionMover mover,
    LocalGrains local,
    SessionHomes homes
) : GrainService(id, silo, loggers), ISessionCensus
{
    // The old activation has ended by then.
    private static readonly TimeSpan BackupDelay = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public Task<bool> AcceptAsync(ulong session, byte[] track)
    {
        if (homes.IsLeaving)
            return Task.FromResult(false);
        if (SessionPayloads.DecodeTrack(track, MonotonicClock.NowNs) is { } backup)
            mover.HandOver(session, backup, after: Task.Delay(BackupDelay));
        return Task.FromResult(true);
    }

    /// <inheritdoc/>
    public Task<Dictionary<ulong, byte[]>> ReadAsync()
    {
        long nowNs = MonotonicClock.NowNs;
        Dictionary<ulong, byte[]> tracks = [];
        foreach (SessionGrain grain in local.All.Select(static it => it.Value).OfType<SessionGrain>())
            tracks[grain.Session] = SessionPayloads.Encode(grain.Track, withHistory: false, nowNs);
        return Task.FromResult(tracks);
    }
}
