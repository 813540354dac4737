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

    /// <summary>
    /// The voter ids, ascending. Racks take turns, as do their machines, and those with a voter come last. Otherwise
    /// the oldest silos come first, so a new leader chooses the same ones.
    /// </summary>
    public ulong[] Choose(
        IReadOnlyList<CouncilSeat> seats,
        IReadOnlySet<SiloId> draining,
        Func<SiloId, Member> memberOf,
        Func<ulong, bool> hasFailed,
        long nowNs
    )
    {
        CouncilSeat[] candidates = [.. seats.Where(static it => !it.Seated)];
        foreach (CouncilSeat failed in candidates.Where(it => hasFailed(it.Seat)))
            _failedNs[failed.Silo] = nowNs;
        IEnumerable<CouncilSeat> ranked = seats
            .Where(static it => it.Silo.Value != 0)
            .OrderBy(static it => it.Silo.Value);
        ranked = ByTurns(ByTurns(ranked, static it => it.Machine), static it => it.Label);
        return
        [
            .. ranked.Where(static it => !it.Seated).OrderBy(Handicap).Take(Max).Select(static it => it.Seat).Order(),
        ];

        (bool, bool, long) Handicap(CouncilSeat it) =>
            (!it.Seated, draining.Contains(it.Silo), _failedNs.GetValueOrDefault(it.Silo));

        IEnumerable<CouncilSeat> ByTurns(IEnumerable<CouncilSeat> all, Func<Member, string> domainOf) =>
            all.OrderBy(Handicap)
                .GroupBy(it => domainOf(memberOf(it.Silo)))
                .SelectMany(static domain => domain.Index())
                .OrderBy(static it => it.Index)
                .Select(static it => it.Item);
    }
}
