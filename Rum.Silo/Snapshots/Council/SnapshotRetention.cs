using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Finds the snapshots that hold a good copy of some segment which no newer snapshot replaces.</summary>
internal sealed class SnapshotRetention(
    DecreeCounter decrees,
    SegmentTable segments,
    ShardTable shards,
    SnapshotTable snapshots,
    SnapshotCopies disks,
    RecoveryTable recoveries,
    LossAssessor assessor
)
{
    public RetentionAnswer Answer()
    {
        SortedSet<ulong> lastCopies = [],
            kept = [.. snapshots.Newest().Select(static snapshot => snapshot.Info.Id)];
        kept.UnionWith(GoodCopies().OfType<SnapshotRecord>().Select(static it => it.Info.Id));
        var unsaved = new HashSet<(KeyOwner, UInt128)>();
        foreach ((SegmentRecord segment, _) in assessor.AnyLoss && kept.Count > 0 ? assessor.LostSegments() : [])
        {
            // All of them: whether the newest can be read is only known once it has been.
            ulong[] copies = [.. snapshots.HoldingWhole(segment.SavedId).Select(static snapshot => snapshot.Info.Id)];
            kept.UnionWith(copies);
            if (copies.Length > 0)
                lastCopies.UnionWith([
                    disks.Preserving(segment.SavedId)?.Info.Id ?? copies[0],
                    disks.Restoring(segment.SavedId)?.Info.Id ?? copies[0],
                ]);
            else
                unsaved.Add((KeyOwner.Of(segment.Id.Value), segment.Key));
        }
        // A restore gives a segment a new number. If it is lost before its first snapshot, its name is all it has.
        foreach (SnapshotRecord snapshot in snapshots.Complete.TakeWhile(_ => unsaved.Count > 0))
        {
            IReadOnlySet<ulong> missing = snapshot.Missing(shards.RingShards);
            foreach (SnapshotSegment saved in snapshot.Segments.Where(it => !missing.Contains(it.Id.Value)))
                if (unsaved.Remove((KeyOwner.Of(saved.Id.Value), saved.Key)))
                    lastCopies.Add(snapshot.Info.Id);
        }
        kept.UnionWith(lastCopies);
        // The snapshot that a segment came back from is known to be good, unlike a newer one that it skipped.
        ulong newest = snapshots.Complete.FirstOrDefault()?.Info.Id ?? 0;
        kept.UnionWith(
            recoveries
                .History.Where(it => it.NextSnapshot > newest && segments.ContainsKey(it.Id.Value))
                .Select(static it => it.Snapshot.Id)
        );
        return new RetentionAnswer(decrees.Current, decrees.ViewDecree, [.. kept], [.. lastCopies]);
    }

    /// <summary>The oldest snapshot to which a segment would return after a power cut now.</summary>
    public SnapshotLabel Fallback()
    {
        if (disks.NewestWhole is not { } whole)
            return SnapshotLabel.None;
        SnapshotRecord oldest = whole;
        foreach (SegmentId id in Existing(whole.Missing(shards.RingShards)))
        {
            if (disks.Restoring(id) is { } earlier)
                oldest = earlier.Info.Id < oldest.Info.Id ? earlier : oldest;
            else if (IsAtRisk(segments[id.Value]))
                return SnapshotLabel.None;
        }
        return oldest.Label;
    }

    // For a segment that no snapshot can restore: whether a power cut would take more of it than it has lost already.
    private bool IsAtRisk(SegmentRecord segment) =>
        assessor.LostExtents(segment) is var lost && (lost.Runs.Count == 0 || segment.Held.Except(lost).Runs.Count > 0);

    // What stands in for the parts of the newest snapshot that are damaged, or on absent silos.
    private IEnumerable<SnapshotRecord?> GoodCopies() =>
        snapshots
            .Complete.Take(1)
            .SelectMany(newest => Existing(disks.HealthOf(newest).Unavailable.Union(newest.Missing(shards.RingShards))))
            .SelectMany(id => new[] { disks.Restoring(id), disks.Preserving(id) })
            .Append(disks.NewestWhole);

    private IEnumerable<SegmentId> Existing(IEnumerable<ulong> numbers) =>
        numbers.Where(segments.ContainsKey).Select(static it => new SegmentId(it));
}
