using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;
using Rum.Simulation.Client;
using Rum.Simulation.Cluster;

namespace Rum.Simulation.Recovery;

/// <summary>
/// Follows the council's log and keeps the segments' models in step with it. Unless disks are damaged, a
/// segment must always come back, and from the newest complete snapshot that held all of it.
/// </summary>
internal sealed class RecoveryChecks(CouncilMachine machine, RunStory story)
{
    private static readonly RecoveryRules AllThere = new(true, [], []);

    private readonly SortedDictionary<ulong, SegmentHistory> _histories = [];
    private readonly Dictionary<ulong, SnapshotState> _snapshots = [];
    private ulong _recovered;

    public RecoveryStatus Status => machine.Recovery.Describe(AllThere);

    /// <summary>Whether disks are damaged or lost in this run. Then only what was promised must come back.</summary>
    public bool DisksFail { get; init; }

    public IEnumerable<SegmentHistory> Histories => _histories.Values;

    public SegmentHistory HistoryOf(SegmentId segment) => _histories[segment.Value];

    /// <summary>Whether a segment has lost pages before any snapshot held it.</summary>
    public bool IsGoneForGood(SegmentId segment) =>
        (
            DisksFail
                ? Status.Lost.Any(it => it.Id == segment && it.State is LossState.Unreadable or LossState.NoSnapshot)
                : HistoryOf(segment).NewestSnapshot == 0
        ) && _snapshots.Values.All(static it => it != SnapshotState.Saving);

    public void Follow(Command command)
    {
        if (command is Allocate or Free)
            FollowSegments();
        FollowSnapshots();
        foreach (RecoveredSegment back in machine.Recovery.History.Where(it => it.Number > _recovered))
        {
            HistoryOf(back.Id).WentBack(back.Snapshot.Id);
            story.Count("segments that went back");
            _recovered = back.Number;
        }
        if (command is not (RecoveryCommand or DeleteSnapshot or Join))
            return;
        foreach (LostSegment lost in Status.Lost.Where(it => HistoryOf(it.Id).NewestSnapshot != 0))
        {
            ulong promised = HistoryOf(lost.Id).Promised ?? HistoryOf(lost.Id).NewestSnapshot;
            if (lost.Snapshot.Id < promised)
                throw World.Wrong($"{lost.Id} was in complete snapshot {promised}, but now: {lost}");
        }
        byte[] state = CouncilSnapshot.Encode(machine);
        if (
            !CouncilSnapshot.TryDecode(state, out CouncilMachine? read)
            || !CouncilSnapshot.Encode(read).AsSpan().SequenceEqual(state)
        )
            throw World.Wrong($"the checkpoint after {command} does not read back");
        read.Verify();
    }

    private void FollowSegments()
    {
        IReadOnlyList<SegmentInfo> all = ((SegmentsAnswer)machine.Query(new ListSegments(default, 100))).Segments;
        foreach (SegmentInfo made in all.Where(it => !_histories.ContainsKey(it.Id.Value)))
        {
            var history = new SegmentHistory(made.Id, SegmentProgram.Pages) { Promised = DisksFail ? 0 : null };
            _histories.Add(made.Id.Value, history);
            foreach (ulong snapshot in _snapshots.Keys.Where(it => _snapshots[it] == SnapshotState.Cutting))
                history.SnapshotBegun(snapshot);
        }
    }

    private void FollowSnapshots()
    {
        IReadOnlyList<SnapshotInfo> all = ((SnapshotsAnswer)machine.Query(new ListSnapshots())).Snapshots;
        foreach (SnapshotInfo snapshot in all)
        {
            SnapshotState? before = _snapshots.TryGetValue(snapshot.Id, out SnapshotState known) ? known : null;
            if (before == snapshot.State)
                continue;
            _snapshots[snapshot.Id] = snapshot.State;
            story.Count($"snapshots {snapshot.State}");
            foreach (SegmentHistory history in _histories.Values)
            {
                if (before is null)
                    history.SnapshotBegun(snapshot.Id);
                if (before == SnapshotState.Cutting)
                    history.SnapshotCut(snapshot.Id, HasAllPages(history.Id));
                if (snapshot.State == SnapshotState.Complete && WasSaved(snapshot, history.Id))
                    history.SnapshotComplete(snapshot.Id);
            }
        }
    }

    // Whether each of its shards has a saver whose disk did not fail.
    private bool WasSaved(SnapshotInfo snapshot, SegmentId id)
    {
        SnapshotDutyAnswer[] duties =
        [
            .. snapshot
                .Parts.Where(static it => it.Saved)
                .Select(it => (SnapshotDutyAnswer)machine.Query(new GetSnapshotDuty(snapshot.Id, it.Silo, default))),
        ];
        return duties
            .SelectMany(static it => it.Segments)
            .Where(it => it.Id == id)
            .All(segment =>
                Enumerable
                    .Range(0, (int)Layout.ExtentsFor(segment.Size))
                    .Select(extent =>
                        SegmentLayout.ShardOf(segment.FirstShard, segment.Flags, extent, machine.RingShards)
                    )
                    .All(shard => duties.Any(it => it.Shards.Contains(shard)))
            );
    }

    private bool HasAllPages(SegmentId segment) =>
        machine.Query(new ShowSegment(default, segment)) is SegmentAnswer { Details.Places: { } places }
        && places.All(static place => place.Silo != default);
}
