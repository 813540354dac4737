using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Counts the cluster up for <c>rum status</c>.</summary>
internal sealed class StatusQuery(
    DecreeCounter decrees,
    ClusterPolicy policy,
    SiloTable silos,
    SegmentTable segments,
    SessionTable sessions,
    SeatTable seats,
    ShardTable shards,
    TenantQuotas quotas,
    SnapshotTable snapshots,
    SnapshotCopies disks
)
{
    public ClusterStatus Describe(Guid clusterId, uint generation)
    {
        int[] states = new int[3];
        int learning = 0,
            incomplete = 0;
        bool missed = silos.Values.Any(static silo => silo.Member.State == MemberState.Silent);
        var bySilo = new Dictionary<ushort, (int All, int InUse, int Learning, int Alone)>();
        for (int i = 0; i < shards.Count; i++)
        {
            ShardRecord shard = shards[i];
            if (shards.IsSpare(i))
                continue;
            states[(int)shard.State]++;
            if (shard.State != ShardState.Served)
                continue;
            int inSync = shard.Replicas.Count(static replica => replica.State == ReplicaState.InSync);
            if (inSync < shard.Replicas.Length)
                learning++;
            if (shard.Held > 0 && inSync < shards.CopiesOf(i))
                incomplete++;
            // Where all who are in sync are missed, the first stands for the others: what they hold can't be had, and
            // is to be counted once.
            Replica? first =
                missed
                && !Array.Exists(shard.Replicas, replica =>
                    replica.State == ReplicaState.InSync && silos.IsResponsive(replica)
                )
                    ? shard.Replicas[0]
                    : null;
            foreach (Replica replica in shard.Replicas)
            {
                (int all, int inUse, int its, int alone) = bySilo.GetValueOrDefault(replica.Silo.Value);
                int used = shard.Held > 0 ? 1 : 0,
                    learns = replica.State == ReplicaState.Learning ? 1 : 0;
                bySilo[replica.Silo.Value] = (
                    all + 1,
                    inUse + used,
                    its + learns,
                    alone + (used > 0 && learns == 0 && (inSync == 1 || replica == first) ? 1 : 0)
                );
            }
        }
        var members = new List<MemberStatus>();
        foreach (SiloRecord silo in silos.Values)
        {
            (int all, int inUse, int its, int alone) = bySilo.GetValueOrDefault(silo.Member.Id.Value);
            members.Add(
                new MemberStatus(
                    silo.Member with
                    {
                        Council = seats.IsSeated(silo),
                    },
                    silo.Charged,
                    silo.ToDrop,
                    all,
                    inUse
                )
                {
                    Learning = its,
                    Alone = alone,
                    Offer = silo.Offer,
                }
            );
        }
        return new ClusterStatus(
            clusterId,
            generation,
            decrees.Current,
            shards.RingShards,
            states[(int)ShardState.Served],
            states[(int)ShardState.Unassigned],
            states[(int)ShardState.Lost],
            sessions.Count,
            segments.Count,
            members
        )
        {
            Copies = policy.DefaultCopies,
            AcrossRacks = policy.DefaultRacks,
            Learning = learning,
            Incomplete = incomplete,
            Snapshot = snapshots.UnderWay,
            Tenants = quotas.Tenants(),
            LastSnapshot = disks.NewestWhole?.Info,
        };
    }
}
