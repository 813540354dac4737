using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Everything that keeps snapshots from being taken or restored, each with its next step.</summary>
internal sealed class SnapshotProblems(
    SiloTable silos,
    SeatTable seats,
    SnapshotTable snapshots,
    SnapshotCopies copies,
    SnapshotUpkeep upkeep
)
{
    private const int DisksMax = 8;

    public IEnumerable<string> All()
    {
        foreach (string disk in Disks().Take(DisksMax))
            yield return disk;
        if (snapshots.LastFailure.Length > 0)
            yield return $"{snapshots.LastFailure.TrimEnd('.')}. Fix the cause, and run: {Advice.CreateSnapshot}";
        if (snapshots.Complete.Count() >= SnapshotTable.SnapshotsMax)
            yield return $"no snapshot can be taken: the limit of {SnapshotTable.SnapshotsMax} is reached. "
                + $"Delete those that you no longer need; {Advice.ListSnapshots} shows them.";
        if (copies.Listed.Where(static it => it.IsIncomplete).ToArray() is [.. var earlier, var last])
            yield return $"snapshot {last.Name} is incomplete"
                + $": it {last.Reason}. Bring that disk back, or take a new snapshot and delete this one."
                + (earlier.Length > 0 ? $" {Advice.ListSnapshots} shows {earlier.Length} more." : "");
        if (BadCopies().FirstOrDefault() is { } bad)
            yield return bad;
        ILookup<bool?, string> voters = silos
            .Values.Where(it => it.Takes && seats.IsSeated(it))
            .ToLookup(it => upkeep.DiskOf(it.Member.Id)?.HasSchedule, static it => it.Member.Name);
        if (voters.Contains(true) && voters.Contains(false))
            yield return $"no scheduled snapshot is taken while silo {voters[false].First()} leads the council. "
                + "Give every silo the same --snapshot-every.";
    }

    private IEnumerable<string> Disks() =>
        from silo in silos.Values
        let problem = upkeep.DiskOf(silo.Member.Id)?.Problem ?? ""
        where problem.Length > 0 && copies.IsRunning(silo.Member.Id)
        select $"silo {silo.Member.Name} cannot save snapshots: {problem.TrimEnd('.')}. Fix that, or drain the silo.";

    private IEnumerable<string> BadCopies() =>
        from snapshot in snapshots.Complete
        from bad in snapshot.Bad
        let silo = silos[bad.Key].Member
        where copies.IsRunning(silo.Id) && upkeep.DiskOf(silo.Id) is not { Problem.Length: > 0 }
        where bad.Value.Shards.Overlaps(copies.HealthOf(snapshot).Short)
        select $"silo {silo.Name} has a bad copy of snapshot {snapshot.Info.Name}: {bad.Value.Reason.TrimEnd('.')}. "
            + "It is being repaired from another silo; check that disk.";
}
