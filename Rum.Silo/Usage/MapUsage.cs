using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Usage;

/// <summary>A shared map's figures. Gets count from when the silos that serve it opened it.</summary>
/// <param name="Complete">False: some partitions are not counted, because they are not open.</param>
internal sealed record MapUsage(long Entries, bool Complete, long Hits, long Misses)
{
    /// <summary>Null if no partition has been reported.</summary>
    public static MapUsage? Of(
        HeldSegment[] parts,
        Dictionary<ulong, (PartitionCounts Counts, Incarnation Silo)> reported
    )
    {
        var known = parts
            .Where(it => it.Health != DataHealth.Lost && reported.ContainsKey(it.Id.Value))
            .Select(it => reported[it.Id.Value])
            .ToList();
        var bySilo = known.ToLookup(static it => it.Silo, static it => it.Counts);
        return known.Count == 0
            ? null
            : new(
                known.Sum(static it => it.Counts.Entries),
                known.Count == parts.Length,
                bySilo.Sum(static silo => silo.Max(static it => it.Hits)),
                bySilo.Sum(static silo => silo.Max(static it => it.Misses))
            );
    }
}
