namespace Rum.Core.Council.Machine;

/// <summary>What allocations and frees need to know about all silos. It is taken once per change of members.</summary>
/// <param name="Offering">Silos that offer memory, including those that are away.</param>
/// <param name="Racks">The racks of those silos.</param>
/// <param name="Draining">Silos that are being drained, by number.</param>
internal sealed record SiloCensus(int Offering, int Racks, SiloRecord[] Draining)
{
    public static SiloCensus Of(IReadOnlyCollection<SiloRecord> silos)
    {
        string[] racks = [.. from silo in silos where silo.Member.Capacity > 0 select silo.Member.Label];
        SiloRecord[] draining = [.. silos.Where(static it => it.Member.State == MemberState.Draining)];
        return new SiloCensus(racks.Length, racks.Distinct().Count(), draining);
    }
}
