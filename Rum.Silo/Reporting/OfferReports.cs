using Rum.Core.Configuration;
using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>Describes the silos that offer less than their --memory.</summary>
internal static class OfferReports
{
    public const string ByOperator = "operator",
        ByMachine = "machine";

    private const int ListedMax = 5;

    /// <summary>The bytes that it has yet to move away.</summary>
    public static long Excess(SiloReport silo) =>
        silo is { State: "up", LimitedBy: not null }
            ? Math.Max(0, silo.ChargedBytes - silo.ToDropBytes + silo.SparseBytes - silo.OfferedBytes)
            : 0;

    /// <summary>Those of them that no silo can take.</summary>
    public static long Stuck(SiloReport silo) => silo.ShrinkStuck ? Excess(silo) : 0;

    /// <summary>Empty if it offers all.</summary>
    public static string Describe(SiloReport silo) =>
        silo.LimitedBy is null
            ? ""
            : $"offers {ByteSize.Format(silo.OfferedBytes)} of {ByteSize.Format(silo.CapacityBytes)}: "
                + SiloOffer.Reason(byOperator: silo.LimitedBy == ByOperator)
                + (Excess(silo) > 0 ? $"; {ByteSize.Format(Excess(silo))} to move" : "")
                + (Stuck(silo) > 0 ? "; stuck" : "");

    public static IEnumerable<string> Lines(ClusterReport cluster)
    {
        SiloReport[] limited =
        [
            .. cluster.Silos.Where(static it => it.LimitedBy is not null).OrderByDescending(Excess),
        ];
        foreach (SiloReport silo in limited.Take(ListedMax))
            yield return $"{silo.Name} {Describe(silo)}";
        if (limited.Length > ListedMax)
            yield return $"and {limited.Length - ListedMax} more; --json lists all";
    }

    public static IEnumerable<string> Problems(ClusterReport cluster) =>
        from silo in cluster.Silos.OrderByDescending(Stuck).Take(ListedMax)
        where Stuck(silo) > 0
        select $"silo {silo.Name} cannot give back {ByteSize.Format(Stuck(silo))}: no other silo has the capacity for "
            + "its shards, or they are pinned to it. It keeps every page. Free segments, close unresponsive "
            + $"programs ({Advice.ListSessions}), add a silo, or "
            + (
                silo.LimitedBy == ByOperator
                    ? $"lift the limit with: {Advice.LiftLimit(silo.Name, silo.Id)}"
                    : "free memory on its machine, where the kernel may otherwise kill it."
            );
}
