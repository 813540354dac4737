using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Simulation.Cluster;

/// <summary>A silo that knows of no reservation, and stores sparse pages wherever it finds capacity.</summary>
internal sealed class IgnoredReservations(ICouncil inner) : ICouncil
{
    private ulong _sequence;

    public bool LeadsHere => inner.LeadsHere;

    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        // It believes that all of its memory is reserved for sparse pages, and never asks for it.
        if (request is CommandRequest { Command: ReserveSparse reserve })
        {
            _sequence = reserve.Sequence;
            return new CouncilAnswer(RumError.Unavailable, "", 0, 0);
        }
        CouncilAnswer answer = await inner.AskAsync(request, cancellation);
        return answer is SiloHeartbeatAnswer beat
            ? beat with
            {
                News = beat.News with { Reservation = new(1L << 50, _sequence, IsContended: false) },
            }
            : answer;
    }
}
