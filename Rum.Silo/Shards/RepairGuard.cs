using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Keeps repairs and drains from filling this silo, whose sparse pages then could not be written. While it stands in
/// for a missing silo it keeps headroom; otherwise, as after its own restart, it takes all that fits.
/// Runs within <see cref="Membership"/>'s loop, before copies are reported.
/// </summary>
internal sealed partial class RepairGuard(ICouncil council, PageServer server, ILogger log, TimeProvider time)
{
    // The shards that it declined may have shrunk, which it cannot see.
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    private (ulong View, int Now, int Most) _silos;
    private (long At, int Silos)? _declined;
    private ulong _sequence,
        _declinedView;
    private long _leastFree;

    /// <summary>True if it has sent a command, so that another heartbeat should follow at once.</summary>
    public async Task<bool> FollowAsync(
        SiloId silo,
        SiloHeartbeatAnswer beat,
        long offered,
        bool overflows,
        ClusterView view,
        CancellationToken stop
    )
    {
        if (view.Decree != _silos.View)
        {
            int count = view.Members.Count(static it => it is { State: MemberState.Up, Capacity: > 0 });
            _silos = (view.Decree, count, Math.Max(count, _silos.Most));
        }
        long sparse = server.SparseUse.Pages << Layout.PageShift,
            free = offered - beat.Charged - sparse,
            headroom = offered / DeclineRepairs.HeadroomDivisor;
        bool isFull =
            (overflows && free < ReserveSparse.StepBytes)
            || (sparse > 0 && free < headroom && _silos.Now < _silos.Most);
        if (isFull && (server.IsLearning || server.Learned.Count > 0) && view.Decree != _declinedView)
        {
            if (_declined is null)
                LogDeclined(log);
            (_declined, _leastFree) = ((time.GetTimestamp(), _silos.Now), offered);
            await SendAsync(silo, true, stop);
            _declinedView = view.Decree;
            return true;
        }

        // The copies that it gave up count until they are dropped.
        if (beat.LastDrop == 0)
            _leastFree = Math.Min(_leastFree, free);
        if (isFull || _declined is not { } declined)
            return false;
        if (
            free < _leastFree + headroom
            && _silos.Now <= declined.Silos
            && time.GetElapsedTime(declined.At) < RetryAfter
        )
            return false;
        await SendAsync(silo, false, stop);
        _declined = null;
        return true;
    }

    private Task<Result> SendAsync(SiloId silo, bool declines, CancellationToken stop) =>
        council.DecideAsync(new DeclineRepairs(new SiloLife(silo, server.Incarnation), ++_sequence, declines), stop);

    [LoggerMessage(
        650,
        LogLevel.Warning,
        "this silo is nearly full, and takes no more copies for repairs or drains. Free memory or add a silo"
    )]
    private static partial void LogDeclined(ILogger log);
}
