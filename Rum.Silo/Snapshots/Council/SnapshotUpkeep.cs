using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>Records what silos report about their snapshot disks and copies, also in a checkpoint.</summary>
internal sealed class SnapshotUpkeep(
    DecreeCounter decrees,
    SiloTable silos,
    ShardTable shards,
    SnapshotTable snapshots,
    SnapshotCopies copies
)
{
    private readonly SortedDictionary<ushort, SnapshotDisk> _disks = [];

    public SnapshotDisk? DiskOf(SiloId silo) => _disks.GetValueOrDefault(silo.Value);

    public Result Execute(ReportSnapshotDisk report)
    {
        if (silos.FindIncarnation(report.Silo.Silo, report.Silo.Incarnation) is null)
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(report.Silo.Silo));
        _disks[report.Silo.Silo.Value] = report.Disk with { Problem = UpkeepCommand.Shorten(report.Disk.Problem) };
        snapshots.Announce();
        return decrees.Done();
    }

    /// <summary>While <paramref name="recovering"/>, no saver is removed: replicas must load the same copy.</summary>
    public Result Execute(ReportSnapshotCopies report, bool recovering)
    {
        if (silos.FindIncarnation(report.Silo.Silo, report.Silo.Incarnation) is not { Member: var silo })
            return decrees.Refuse(RumError.StaleView, SiloTable.Replaced(report.Silo.Silo));
        // Announced also for a deleted snapshot, so that the silo removes what it has copied.
        snapshots.Announce();
        if (snapshots.Find(report.Snapshot) is not { Info.State: SnapshotState.Complete } snapshot)
            return decrees.Refuse(RumError.NotFound, $"there is no finished snapshot {report.Snapshot}.");
        ushort[] reported =
        [
            .. report.Shards.Select(static it => it.Value).Where(it => snapshot.Shards.GetValueOrDefault(it).Count > 0),
        ];
        if (report.Damage.Length > 0)
        {
            snapshot.MarkBad(silo.Id, reported, UpkeepCommand.Shorten(report.Damage), gone: false);
            return decrees.Done();
        }
        foreach (ushort shard in reported)
            AddCopy(snapshot, shard, silo.Id, recovering);
        CountParts(snapshot, silo, report.Bytes);
        return decrees.Done();
    }

    /// <summary>Removes the savers whose copies were replaced while a recovery ran.</summary>
    public void ForgetReplaced() => ForgetSurplus(snapshots.Complete);

    /// <summary>Removes the savers whose disks are gone, where the other copies are enough.</summary>
    public void ForgetDeparted() =>
        ForgetSurplus(
            snapshots.Complete.Where(snapshot =>
                snapshot.Bad.Any(bad => bad.Value.IsGone && !copies.IsRunning(new SiloId(bad.Key)))
            )
        );

    public void Write(ref SpanWriter to)
    {
        to.String(snapshots.LastFailure);
        to.U32((uint)_disks.Count);
        foreach ((ushort silo, SnapshotDisk disk) in _disks)
        {
            to.U16(silo);
            to.Put(disk, SnapshotShapes.Disk);
        }
        foreach (SnapshotRecord snapshot in snapshots.Records)
        {
            to.Bool(snapshot.IsFull);
            to.Bool(snapshot.IsPartial);
            to.U32((uint)snapshot.Bad.Count);
            foreach ((ushort silo, BadCopies bad) in snapshot.Bad)
            {
                to.U16(silo);
                to.PutList([.. bad.Shards], (ref f, it) => f.Of(it));
                to.String(bad.Reason);
                to.Bool(bad.IsGone);
            }
        }
    }

    public bool Read(ref SpanReader from)
    {
        snapshots.LastFailure = from.String();
        for (int left = from.Count(2 + 2 + 1); left > 0; left--)
            _disks[from.U16()] = from.Get(SnapshotShapes.Disk);
        foreach (SnapshotRecord snapshot in snapshots.Records)
        {
            (snapshot.IsFull, snapshot.IsPartial) = (from.Bool(), from.Bool());
            for (int left = from.Count(2 + 4 + 2 + 1); left > 0; left--)
                snapshot.MarkBad(
                    new SiloId(from.U16()),
                    from.GetList<ushort>((ref f, it) => f.Of(it)),
                    from.String(),
                    from.Bool()
                );
        }
        return !from.Failed;
    }

    private void ForgetSurplus(IEnumerable<SnapshotRecord> some)
    {
        foreach (SnapshotRecord snapshot in some)
        {
            SiloId keeper = default;
            foreach (ushort shard in snapshot.Shards.Keys.ToArray())
            {
                SiloId[] keepers = [.. copies.Keepers(snapshot, shard)];
                if (keepers.Length > 0 && keepers.Length < snapshot.Shards[shard].Count)
                    AddCopy(snapshot, shard, keeper = keepers[0], recovering: false);
            }
            if (keeper != default)
                CountParts(snapshot, silos[keeper.Value].Member, 0);
        }
    }

    // Bad, absent and draining savers are forgotten once the others have enough copies, or to make room in the set.
    private void AddCopy(SnapshotRecord snapshot, ushort shard, SiloId silo, bool recovering)
    {
        snapshot.ClearBad(silo, shard);
        SiloId[] all = [.. snapshot.SaversOf(shard).Union([silo])],
            kept = [.. all.Where(it => silos[it.Value].Takes && snapshot.FaultOf(shard, it) is null)];
        if (recovering || kept.Length < shards.CopiesOf(shard))
            kept = all.Length <= SiloSet.Max ? all : [.. kept.Union(copies.Sources(snapshot, shard)).Union(all)];
        snapshot.SetSavers(shard, SiloSet.Of([.. kept.Take(SiloSet.Max)]));
        foreach (SiloId former in all.Except(snapshot.SaversOf(shard)))
            snapshot.ClearBad(former, shard);
    }

    private static void CountParts(SnapshotRecord snapshot, Member silo, long bytes)
    {
        var counts = snapshot.Shards.Keys.SelectMany(snapshot.SaversOf).CountBy(static it => it).ToDictionary();
        SnapshotPart own = snapshot.Info.Parts.FirstOrDefault(it => it.Silo == silo.Id)
            ?? new SnapshotPart(silo.Id, silo.Name, 0, true, 0, 0);
        snapshot.Info = snapshot.Info with
        {
            Parts =
            [
                .. snapshot
                    .Info.Parts.Where(it => it.Silo != silo.Id)
                    .Append(own with { Saved = true, Bytes = bytes > 0 ? bytes : own.Bytes })
                    .Where(it => counts.ContainsKey(it.Silo))
                    .Select(it => it with { Shards = counts[it.Silo] })
                    .OrderBy(static it => it.Silo.Value),
            ],
        };
    }
}
