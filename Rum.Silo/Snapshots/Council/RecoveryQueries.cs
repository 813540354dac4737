using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Answers about recovery: for the silos that work on it, for programs that wait, and for operators.</summary>
internal sealed class RecoveryQueries(
    DecreeCounter decrees,
    SegmentTable segments,
    GrantTable grants,
    ShardTable shards,
    SnapshotTable snapshots,
    RestoreState restores,
    RecoveryTable table,
    LossAssessor assessor,
    RecoveryPlanner planner,
    SnapshotRetention retention
)
{
    private const int ListedMax = 64;
    private const int DutySegmentsMax = 1024;
    private const int DutyRunsMax = 16384;

    /// <summary>The running job; 0 for none.</summary>
    public ulong Job => table.Job?.Id ?? 0;

    /// <summary>The progress of the running job; -1 if there is none.</summary>
    public int Percent => table.Job?.Percent ?? -1;

    /// <inheritdoc cref="RecoveryTable.History"/>
    public IReadOnlyCollection<RecoveredSegment> History => table.History;

    /// <summary>Whether any snapshot is complete.</summary>
    public bool HasSnapshot => snapshots.Complete.Any();

    /// <summary>Whether a job could be needed. Cheap enough to ask for every command.</summary>
    public bool MayHaveWork => assessor.AnyLoss && (HasSnapshot || segments.Losses.Count > 0);

    public bool WorksOnJob(SiloId silo) => table.Job?.Silos.ContainsKey(silo.Value) == true;

    /// <summary>
    /// Whether <see cref="BeginRecovery"/> would start a job, whether one is expected soon, and how many segments wait
    /// for an operator.
    /// </summary>
    public (bool Now, bool Soon, int Waiting) FindWork(RecoveryRules rules)
    {
        RecoveryPlan plan = planner.Plan(rules);
        bool free = restores.UnderWay is null;
        return (
            free && plan.HasWork,
            free && plan.Segments.Exists(static it => it.State == LossState.Recovering),
            plan.Segments.Count(static it => it.State == LossState.WaitsForOperator)
        );
    }

    /// <summary>
    /// Why a program that opens a segment must wait, or null. <paramref name="unseen"/> are the members that have not
    /// been heard from since the leader's process started: after a power cut their pages are probably gone too.
    /// </summary>
    public string? WhyWait(Open open, RecoveryRules rules, IReadOnlySet<SiloId> unseen)
    {
        KeyOwner asker = KeyOwner.Of(open.Session.Value);
        SegmentRecord? segment = segments.Names.Find(open.Key, asker) ?? grants.Resolve(open.Key, asker)?.Segment;
        if (segment is null || !(asker.MayUse(segment.Id) || grants.Covers(segment, asker)))
            return null;
        string name = open.Tag?.Title ?? segment.Title;
        if (table.Job is { } job && job.Entries.GetValueOrDefault(segment.Id.Value) is { Snapshot: not 0 } entry)
            return $"{name} is returning to snapshot {snapshots.Find(entry.Snapshot)!.Info.Name}, {job.Percent}% done";
        ExtentRuns lost = assessor.LostExtents(segment);
        if (lost.Runs.Count == 0)
        {
            return rules.Automatic && IsOnlyOn(unseen, segment, segment.Held) && assessor.Holding(segment).Any()
                ? $"the silos that hold {name} have not answered since the cluster started"
                : null;
        }
        Assessment it = assessor.Assess(segment, lost, rules.Automatic, [.. rules.Away]);
        bool waits =
            segments.IsBlocked(segment)
            || it.State == LossState.Recovering
            || (it.State == LossState.WaitsForSilo && IsOnlyOn(unseen, segment, segment.Held.Except(lost)));
        return waits
            ? $"{name} has lost pages; {(it.Detail.Length > 0 ? it.Detail : "rum status has the details")}"
            : null;
    }

    public RecoveryStatus Describe(RecoveryRules rules)
    {
        int[] counts = new int[RecoveryStatus.States];
        var listed = new List<LostSegment>();
        foreach (Assessment planned in assessor.AnyLoss ? planner.Plan(rules).Segments : [])
        {
            Assessment it = table.Job?.Entries.GetValueOrDefault(planned.Segment.Id.Value) is { Snapshot: not 0 } entry
                ? planned with
                {
                    State = LossState.Recovering,
                    Snapshot = snapshots.Find(entry.Snapshot),
                    Detail = "",
                }
                : planned;
            if (counts[(int)it.State]++ < ListedMax)
            {
                SnapshotLabel snapshot = it.Snapshot?.Label ?? SnapshotLabel.None;
                listed.Add(new LostSegment(it.Segment.Id, it.Segment.Key, it.State, snapshot, it.Detail));
            }
        }
        return new RecoveryStatus(Percent, counts, listed, [.. table.History], retention.Fallback());
    }

    public RecoveryDutyAnswer Duty(GetRecoveryDuty request)
    {
        SiloId silo = request.Silo.Silo;
        if (
            table.Job is not { } job
            || !job.Silos.TryGetValue(silo.Value, out (Incarnation Incarnation, byte Percent) state)
            || state.Incarnation != request.Silo.Incarnation
            || state.Percent == 100
        )
            return new RecoveryDutyAnswer(decrees.Current, decrees.ViewDecree, 0, [], [], [], false);
        var work = new List<DutySegment>();
        int runs = 0;
        bool more = false;
        foreach ((ulong number, JobEntry entry) in job.Entries)
        {
            if (number <= request.After.Value || !segments.TryGetValue(number, out SegmentRecord? it))
                continue;
            if (more = work.Count == DutySegmentsMax || runs >= DutyRunsMax)
                break;
            var shape = new SnapshotSegment(it.Id, it.Key, it.Size, it.Flags, it.Copies, it.FirstShard);
            work.Add(
                new DutySegment(shape, it.Token, entry.Snapshot, entry.Load.Runs, entry.Compare.Runs)
                {
                    SavedId = it.SavedId,
                }
            );
            runs += entry.Load.Runs.Count + entry.Compare.Runs.Count;
        }
        DutyShard[] own = request.After.Value == 0 ? [.. ShardsOf(job, silo)] : [];
        return new RecoveryDutyAnswer(
            decrees.Current,
            decrees.ViewDecree,
            job.Id,
            own,
            [.. SourcesOf(job, own)],
            work,
            more
        );
    }

    private IEnumerable<DutyShard> ShardsOf(RecoveryJob job, SiloId silo) =>
        from it in job.Shards
        let replicas = it.Value.Loader.Value == 0 ? shards[it.Key].Replicas : []
        where it.Value.Loader == silo || Array.Exists(replicas, replica => replica.Silo == silo)
        select new DutyShard(new ShardId(it.Key), it.Value.Epoch, replicas.Length > 1);

    private IEnumerable<DutySource> SourcesOf(RecoveryJob job, DutyShard[] own)
    {
        foreach (
            ulong number in job.Entries.Values.Select(static it => it.Snapshot).Where(static it => it != 0).Distinct()
        )
        {
            SnapshotRecord snapshot = snapshots.Find(number)!;
            foreach (DutyShard shard in own)
            {
                if (!snapshot.Shards.TryGetValue(shard.Shard.Value, out SiloSet savers))
                    continue;
                SiloId[] present =
                [
                    .. Enumerable
                        .Range(0, savers.Count)
                        .Select(i => savers[i])
                        .Where(it => !job.Absent.Contains(it.Value)),
                ];
                yield return new DutySource(number, shard.Shard, SiloSet.Of(present));
            }
        }
    }

    private bool IsOnlyOn(IReadOnlySet<SiloId> unseen, SegmentRecord segment, ExtentRuns extents) =>
        assessor
            .ShardsOf(segment, extents)
            .SelectMany(index => shards[index].Replicas)
            .All(replica => replica.State != ReplicaState.InSync || unseen.Contains(replica.Silo));
}
