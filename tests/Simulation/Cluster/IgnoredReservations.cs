using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Simulation.Cluster;

/// <summary>A silo that knows of no reservation, and stores sparse pages wherever it finds capacity.</summary>
internal sealed class IgnoredReservations(ICouncil inner) : ICouncil
{
    public bool LeadsHere => inner.LeadsHere;

    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        CouncilAnswer answer = await inner.AskAsync(request, cancellation);
        return answer is SiloHeartbeatAnswer beat ? beat with { News = null } : answer;
    }
}
