using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Which finished snapshots the disks of the running silos can restore. Changes nothing.</summary>
internal sealed class SnapshotCopies(DecreeCounter decrees, SiloTable silos, ShardTable shards, SnapshotTable snapshots)
{
    /// <summary>All snapshots as they are listed, the oldest first.</summary>
    public IEnumerable<SnapshotInfo> Listed =>
        snapshots.Records.Select(it =>
            it.Info.State == SnapshotState.Complete && HealthOf(it).Reason is { Length: > 0 } reason
                ? it.Info with
                {
                    Reason = reason,
                }
                : it.Info
        );

    /// <summary>The newest one that is listed as complete.</summary>
    public SnapshotRecord? NewestWhole => snapshots.Complete.FirstOrDefault(it => HealthOf(it).Unavailable.Count == 0);

    /// <summary>The newest snapshot from which a segment can be restored now.</summary>
    public SnapshotRecord? Restoring(SegmentId id) =>
        snapshots.HoldingWhole(id).FirstOrDefault(it => !HealthOf(it).Unavailable.Contains(id.Value));

    /// <summary>The newest snapshot from which a segment can be restored once the absent silos are back.</summary>
    public SnapshotRecord? Preserving(SegmentId id) =>
        snapshots.HoldingWhole(id).FirstOrDefault(it => !HealthOf(it).Destroyed.Contains(id.Value));

    /// <summary>The running silos that have a shard intact.</summary>
    public IEnumerable<SiloId> Sources(SnapshotRecord snapshot, ushort shard) =>
        snapshot.SaversOf(shard).Where(it => IsRunning(it) && snapshot.FaultOf(shard, it) is null);

    /// <summary>The sources that are not being drained.</summary>
    public IEnumerable<SiloId> Keepers(SnapshotRecord snapshot, ushort shard) =>
        Sources(snapshot, shard).Where(it => silos[it.Value].Takes);

    public bool IsRunning(SiloId silo) => silos[silo.Value].Member.State is MemberState.Up or MemberState.Draining;

    public SnapshotHealth HealthOf(SnapshotRecord snapshot) =>
        snapshot.Health is { } known && known.ViewChanges == decrees.ViewChanges
            ? known
            : snapshot.Health = Assess(snapshot);

    private SnapshotHealth Assess(SnapshotRecord snapshot)
    {
        HashSet<ushort> unavailable = [],
            destroyed = [];
        List<ushort> few = [];
        foreach ((ushort shard, SiloSet savers) in snapshot.Shards)
        {
            int intact = 0,
                running = 0,
                staying = 0;
            for (int i = 0; i < savers.Count; i++)
            {
                if (snapshot.FaultOf(shard, savers[i]) is not null)
                    continue;
                intact++;
                running += IsRunning(savers[i]) ? 1 : 0;
                staying += silos[savers[i].Value].Takes ? 1 : 0;
            }
            if (savers.Count > 0 && intact == 0)
                destroyed.Add(shard);
            if (savers.Count > 0 && running == 0)
                unavailable.Add(shard);
            if (running > 0 && staying < shards.CopiesOf(shard))
                few.Add(shard);
        }
        ulong[] segments = [.. snapshot.SegmentsIn(unavailable, shards.RingShards)];
        return new SnapshotHealth(
            decrees.ViewChanges,
            [.. segments],
            [.. snapshot.SegmentsIn(destroyed, shards.RingShards)],
            few,
            segments.Length == 0 ? "" : Explain(snapshot, segments, unavailable.Min())
        );
    }

    private string Explain(SnapshotRecord snapshot, ulong[] segments, ushort shard)
    {
        SiloId saver = snapshot.Shards[shard].First;
        string[] keys =
        [
            .. segments.Take(2).Select(it => new SegmentKey(snapshot.Find(new SegmentId(it))!.Value.Key).ToString()),
        ];
        return ReleasedWording.IncompletePrefix
            + SnapshotText.Segments(keys, segments.Length)
            + $" (silo {silos[saver.Value].Member.Name}: {snapshot.FaultOf(shard, saver)?.Reason ?? "not running"})";
    }
}
