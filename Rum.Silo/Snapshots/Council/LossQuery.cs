using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Finds the silos, machines and racks whose loss would lose pages.</summary>
internal static class LossQuery
{
    /// <summary>
    /// Copies on unresponsive or stopping silos do not count, whether or not they are marked dead yet.
    /// </summary>
    public static LossRisks Assess(SiloTable silos, ShardTable shards, Absences absent)
    {
        HashSet<SiloId> critical = [],
            onCriticalMachines = [],
            inCriticalRacks = [];
        int colocated = 0;
        var copies = new List<Member>();
        for (int i = 0; i < shards.Count; i++)
        {
            if (shards[i] is not { State: ShardState.Served, Held: > 0 } shard)
                continue;
            copies.Clear();
            foreach (Replica replica in shard.Replicas)
            {
                if (
                    replica.State == ReplicaState.InSync
                    && silos.IsResponsive(replica)
                    && !absent.Unresponsive.Contains(replica.Silo)
                    && !absent.Stopping.Contains(replica.Silo)
                )
                    copies.Add(silos[replica.Silo.Value].Member);
            }
            if (copies.Count > 1 && copies.TrueForAll(silo => silo.Label == copies[0].Label))
                inCriticalRacks.Add(copies[0].Id);
            // The only copies may be on silos that are still there; losing one of them is no survivable loss.
            if (copies.Count == 0)
                critical.UnionWith(shard.Replicas.Select(static replica => replica.Silo));
            else if (copies.Count == 1)
                critical.Add(copies[0].Id);
            else if (copies.TrueForAll(silo => silo.Machine == copies[0].Machine))
            {
                onCriticalMachines.Add(copies[0].Id);
                colocated++;
            }
        }
        return new LossRisks(
            [.. critical.OrderBy(static it => it.Value)],
            [.. onCriticalMachines.OrderBy(static it => it.Value)],
            colocated
        )
        {
            Racks = [.. inCriticalRacks.OrderBy(static it => it.Value)],
        };
    }
}
