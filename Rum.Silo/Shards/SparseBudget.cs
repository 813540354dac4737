using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Keeps a silo's sparse pages within what the council has reserved for them, so that they never take capacity that
/// was granted to an allocation. The silo lowers its own limit before it asks for less, and raises it only when the
/// council has confirmed more. It reserves half of its free capacity ahead, so that writes rarely wait for the
/// council, and gives that back when an allocation needs it. Runs within <see cref="Membership"/>'s loop.
/// </summary>
internal sealed class SparseBudget(Member self, ICouncil council, PageServer server, TimeProvider time)
{
    private const long StepPages = ReserveSparse.StepBytes >> Layout.PageShift;
    private static readonly TimeSpan ContendedFor = TimeSpan.FromSeconds(3);

    private long _limitPages = long.MaxValue;
    private long _unallocatedPages = -1;
    private ulong _asOf;
    private ulong _sequence;
    private long? _contendedAt;

    /// <summary>Acts on the answer to a heartbeat. True if another heartbeat should follow at once.</summary>
    public async Task<bool> FollowAsync(SiloId silo, long offered, SiloHeartbeatAnswer beat, CancellationToken stop)
    {
        // A deposed leader may answer with an older state.
        if (beat.Decree < _asOf)
            return false;
        _asOf = beat.Decree;
        long unallocated = Math.Max(0, offered - beat.Charged) >> Layout.PageShift;
        if (unallocated != _unallocatedPages)
            await server.SetSparsePagesMaxAsync(_unallocatedPages = unallocated);

        SparseReservation reservation = beat.News.Reservation;
        long reserved = reservation.Bytes >> Layout.PageShift;
        bool confirmed = reservation.Sequence == _sequence;
        await SetLimitAsync(confirmed ? reserved : Math.Min(_limitPages, reserved));
        if (reservation.IsContended)
            _contendedAt = time.GetTimestamp();
        (long used, bool wantsMore) = server.SparseUse;
        long free = Math.Max(0, unallocated - used),
            unused = reserved - used;
        bool grows = wantsMore && reserved < unallocated;
        // Page tables count too, and may take the silo a few pages beyond its limit.
        bool fits = unused >= -StepPages / 16 && unused <= (free * 3 / 4) + StepPages;
        if (confirmed && fits && !grows && !reservation.IsContended)
            return false;

        long ahead =
            _contendedAt is { } at && time.GetElapsedTime(at) < ContendedFor
                ? (grows ? StepPages : 0)
                : Math.Max(free / 2, grows ? StepPages : 0);
        await SetLimitAsync(Math.Min(_limitPages, used + ahead));
        // Pages may have arrived until the limit took effect; none can now.
        long stored = server.SparseUse.Pages;
        _sequence = Math.Max(_sequence, reservation.Sequence) + 1;
        var reserve = new ReserveSparse(
            silo,
            self.Incarnation,
            _sequence,
            stored << Layout.PageShift,
            (used + ahead) << Layout.PageShift
        );
        return await council.AskAsync(new CommandRequest(default, reserve), stop)
            is CommandAnswer { Result.Error: RumError.None };
    }

    private Task SetLimitAsync(long pages) =>
        pages == _limitPages ? Task.CompletedTask : server.SetSparseReservationAsync(_limitPages = pages);
}
