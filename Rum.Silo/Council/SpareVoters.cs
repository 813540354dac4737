using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// Chooses the candidates that follow the log, so that one can replace a voter. Every silo with a data directory is a
/// candidate, and each that follows costs the leader a copy of every entry.
/// </summary>
internal sealed class SpareVoters
{
    public const int Max = 8;

    // When each silo was last replaced for not answering. Those that were replaced longest ago are tried first.
    private readonly Dictionary<SiloId, long> _failedNs = [];

    /// <summary>The voter ids, ascending. The oldest silos come first, so a new leader chooses the same ones.</summary>
    public ulong[] Choose(
        IEnumerable<CouncilSeat> seats,
        IReadOnlySet<SiloId> draining,
        Func<ulong, bool> hasFailed,
        long nowNs
    )
    {
        CouncilSeat[] candidates = [.. seats.Where(static it => !it.Seated)];
        foreach (CouncilSeat failed in candidates.Where(it => hasFailed(it.Seat)))
            _failedNs[failed.Silo] = nowNs;
        return
        [
            .. candidates
                .OrderBy(it => (draining.Contains(it.Silo), _failedNs.GetValueOrDefault(it.Silo), it.Silo.Value))
                .Take(Max)
                .Select(static it => it.Seat)
                .Order(),
        ];
    }
}
