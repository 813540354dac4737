using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Ring;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Decides which silo copies each shard of a snapshot that has too few copies, or a bad one. The plan follows from the
/// state, so an interrupted repair needs no cleanup in the council. Changes nothing.
/// </summary>
internal sealed class RepairPlanner(
    DecreeCounter decrees,
    SiloTable silos,
    ShardTable shards,
    SnapshotTable snapshots,
    SnapshotCopies copies,
    SnapshotUpkeep upkeep
)
{
    private const int ListedShardsMax = 16384;

    /// <summary>Whether a draining silo has a copy that is the last, or that another silo is still to take.</summary>
    public bool NeedsDiskOf(SiloId silo) =>
        snapshots.UnderWay?.Parts.Any(part => part.Silo == silo) == true
        || snapshots.Complete.Any(snapshot =>
            copies
                .HealthOf(snapshot)
                .Short.Exists(shard =>
                    copies.Sources(snapshot, shard).Contains(silo)
                    && (!copies.Keepers(snapshot, shard).Any() || TargetOf(snapshot, shard) != default)
                )
        );

    /// <summary>No repair starts while <paramref name="recovering"/>, because it would compete for the disks.</summary>
    public UpkeepAnswer Answer(GetUpkeep request, bool recovering)
    {
        var holdings = new List<Holding>();
        int listed = 0;
        bool more = false;
        foreach (SnapshotRecord snapshot in snapshots.Complete.Reverse().Where(it => it.Info.Id > request.After))
        {
            if (more = listed >= ListedShardsMax)
                break;
            ShardId[] own = [.. snapshot.ShardsOf(request.Silo).Select(static it => new ShardId(it))],
                bad = [.. own.Where(it => snapshot.FaultOf(it.Value, request.Silo) is not null)];
            if (own.Length > 0)
                holdings.Add(new Holding(snapshot.Info.Id, own, bad));
            listed += own.Length + bad.Length;
        }
        bool plans = request.After == 0 && !recovering;
        DutySource[] urgent = plans ? NextRepair(request.Silo, urgent: true) : [];
        return new UpkeepAnswer(
            decrees.Current,
            decrees.ViewDecree,
            snapshots.Records.Any(),
            upkeep.DiskOf(request.Silo),
            holdings,
            more,
            plans && urgent.Length == 0 ? NextRepair(request.Silo, urgent: false) : urgent,
            urgent.Length > 0
        );
    }

    // Scheduled snapshots come last: beside a bad disk there is always a new one, which would starve the others.
    private DutySource[] NextRepair(SiloId silo, bool urgent)
    {
        // Until a draining silo is empty, it gets a part of every new snapshot.
        HashSet<SiloId> emptied =
        [
            .. from it in silos.Values
            where it.Member.State == MemberState.Draining && !shards.HasExtentsOn(it.Member.Id)
            select it.Member.Id,
        ];
        return snapshots
            .Complete.OrderBy(static it => it.Info.Name.StartsWith(SnapshotText.AutoPrefix, StringComparison.Ordinal))
            .Select(it => Work(it).Take(ReportSnapshotCopies.ShardsMax).ToArray())
            .FirstOrDefault(static it => it.Length > 0, []);

        IEnumerable<DutySource> Work(SnapshotRecord snapshot) =>
            from shard in copies.HealthOf(snapshot).Short.Union(Mendable(snapshot, silo))
            where
                urgent
                    ? snapshot
                        .SaversOf(shard)
                        .Any(it => emptied.Contains(it) || snapshot.FaultOf(shard, it) is not null)
                    : copies.Sources(snapshot, shard).Count() < shards.CopiesOf(shard)
            where TargetOf(snapshot, shard) == silo
            select new DutySource(
                snapshot.Info.Id,
                new ShardId(shard),
                SiloSet.Of([.. copies.Sources(snapshot, shard)])
            );
    }

    // Even where the other copies are enough: the silo stays a saver, so every verification would fail.
    private IEnumerable<ushort> Mendable(SnapshotRecord snapshot, SiloId silo) =>
        snapshot.Bad.GetValueOrDefault(silo.Value)?.Shards.Where(it => copies.Sources(snapshot, it).Any()) ?? [];

    // Best is the silo whose copy is bad, then another machine and rack, then where the pages belong. 0 for none.
    private SiloId TargetOf(SnapshotRecord snapshot, ushort shard)
    {
        Member[] keepers = [.. copies.Keepers(snapshot, shard).Select(it => silos[it.Value].Member)];
        SiloSet savers = snapshot.Shards[shard],
            ring = shards.TargetOf(shard);
        return silos
            .Values.Where(static it => it is { Takes: true, IsStopping: false, Member.Capacity: > 0 })
            .Select(static it => it.Member)
            .Where(it => upkeep.DiskOf(it.Id) is not { Problem.Length: > 0 } && !keepers.Contains(it))
            .MinBy(it =>
                (
                    !savers.Contains(it.Id),
                    keepers.Any(other => other.Machine == it.Machine),
                    keepers.Any(other => other.Label == it.Label),
                    !ring.Contains(it.Id),
                    StableHash.Mix(shard, it.Id.Value)
                )
            )
            ?.Id
            ?? default;
    }
}
