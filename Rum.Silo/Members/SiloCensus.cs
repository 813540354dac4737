using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>What allocations and frees need to know about all silos. It is taken once per change of members.</summary>
/// <param name="Offering">Silos that were started with memory, including those that are away.</param>
/// <param name="Racks">The racks of those silos.</param>
/// <param name="Draining">Silos that are being drained, by number.</param>
/// <param name="Emptied">Those of <paramref name="Offering"/> that are up, and offer nothing now.</param>
/// <param name="Remaining">The other ones that are up, if some are emptied and these are few; else none.</param>
internal sealed record SiloCensus(int Offering, int Racks, SiloRecord[] Draining, int Emptied, SiloSet Remaining)
{
    public static SiloCensus Of(IReadOnlyCollection<SiloRecord> silos)
    {
        string[] racks = [.. from silo in silos where silo.Member.Capacity > 0 select silo.Member.Label];
        SiloRecord[] draining = [.. silos.Where(static it => it.Member.State == MemberState.Draining)];
        int emptied = silos.Count(static it => it is { Takes: true, Member.Capacity: > 0, Offered: 0 });
        SiloId[] remaining =
        [
            .. from silo in silos where emptied > 0 && silo is { Takes: true, Offered: > 0 } select silo.Member.Id,
        ];
        return new SiloCensus(
            racks.Length,
            racks.Distinct().Count(),
            draining,
            emptied,
            remaining.Length < SiloSet.Max ? SiloSet.Of(remaining) : default
        );
    }
}
