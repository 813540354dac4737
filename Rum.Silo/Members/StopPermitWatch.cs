using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// Expires the permits of silos that do not stop. The time is the leader's own, so a new leader starts each anew.
/// </summary>
internal sealed class StopPermitWatch(SeatState seat, SiloVersions reports)
{
    private Dictionary<StopPermit, long> _expiresNs = [];

    /// <summary>When the next permit expires.</summary>
    public long DueNs { get; private set; } = long.MaxValue;

    public void ProposeExpiry(long now, List<Proposal> proposals)
    {
        if (_expiresNs.Count == 0 && !seat.Machine.StopPermits.Any())
            return;
        var current = new Dictionary<StopPermit, long>();
        foreach (StopPermit permit in seat.Machine.StopPermits)
        {
            // A silo that is saving its last snapshot may take minutes to stop.
            if (!_expiresNs.TryGetValue(permit, out long expiresNs) || reports.IsStopping(permit.Incarnation))
            {
                TimeSpan lifetime = permit.Unconditional ? StopPermit.UnconditionalLifetime : StopPermit.Lifetime;
                expiresNs = now + (long)lifetime.TotalNanoseconds;
            }
            if (now >= expiresNs)
                proposals.Add(new Proposal(default, new ExpireStop(permit.Silo, permit.GrantedIn)));
            current[permit] = expiresNs;
        }
        _expiresNs = current;
        DueNs = current.Values.DefaultIfEmpty(long.MaxValue).Min();
    }
}
