using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Begins recovery jobs. A segment returns in place, under its own number: its sessions are closed, a new write token
/// and new shard epochs fence them, and no session can open it until a job has been committed.
/// </summary>
internal sealed class RecoveryStart(
    DecreeCounter decrees,
    ClusterPolicy policy,
    WritePause pause,
    SiloTable silos,
    SegmentTable segments,
    ShardTable shards,
    Ledger ledger,
    TenantQuotas quotas,
    SnapshotTable snapshots,
    RestoreState restores,
    SegmentLifecycle segmentLifecycle,
    SessionLifecycle sessions,
    RecoveryTable table,
    LossAssessor assessor,
    RecoveryPlanner planner
)
{
    public Result Execute(RollBack command)
    {
        if (!segments.TryGetValue(command.Segment.Value, out SegmentRecord? segment) || !segment.IsNamed)
            return decrees.Refuse(RumError.NotFound, $"{command.Segment} does not exist.");
        if (assessor.LostExtents(segment).Runs.Count == 0)
        {
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"{segment.Title} has lost no pages. "
                    + "To replace it with a saved copy, see rum snapshot import --help."
            );
        }
        if (!assessor.Holding(segment).Any(snapshot => snapshot.Info.Id == command.Snapshot))
        {
            return decrees.Refuse(
                RumError.NotFound,
                $"snapshot {command.Snapshot} does not hold all of {segment.Title}."
            );
        }
        if (table.Job?.Entries.ContainsKey(segment.Id.Value) == true)
            return decrees.Refuse(RumError.Pending, $"{ReleasedWording.WaitPrefix}a running job includes the segment.");
        segments.LossOf(segment).Forced = command.Snapshot;
        snapshots.Announce();
        return decrees.Done();
    }

    public Result Execute(BeginRecovery begin)
    {
        if (table.Job is not null || restores.UnderWay is not null)
            return decrees.Done();
        var closed = new List<(SessionId, string)>();
        RecoveryPlan plan = planner.Plan(begin.Rules);
        if (plan.With(RecoveryStep.Revert).Any())
        {
            foreach (Assessment it in plan.With(RecoveryStep.Revert))
                Revert(it.Segment, it.Snapshot!, closed);
            plan = planner.Plan(begin.Rules);
        }
        if (plan.With(RecoveryStep.Load).Any())
        {
            foreach (Assessment it in plan.With(RecoveryStep.Load))
                Block(it, closed);
            // Closed sessions have freed their anonymous memory, and sizes have changed.
            plan = planner.Plan(begin.Rules);
        }
        RecoveryJob job = JobOf(plan, [.. begin.Rules.Away]);
        if (job.Entries.Count > 0)
            table.Start(job);
        snapshots.Announce();
        return new RecoveryResult(decrees.Current, closed);
    }

    private void Block(Assessment it, List<(SessionId, string)> closed)
    {
        (SegmentRecord segment, SnapshotRecord snapshot) = (it.Segment, it.Snapshot!);
        long size = snapshot.Find(segment.SavedId)!.Value.Size;
        if (planner.CheckGrowth(segment, size, out _) is not null)
            return;
        CloseUsers(segment, snapshot, closed);
        if (!LossAssessor.HasShapeOf(segment, snapshot) && !TryResize(segment, size))
            return;
        if (policy.Level >= FeatureLevel.V03)
            segments.LastWriters.Keep(segment);
        segments.GrantWrite(segment, default);
        SegmentLoss loss = segments.LossOf(segment);
        (loss.Blocked, loss.Extents) = (true, it.Lost);
    }

    // The replacement has lost all its pages, so that a job loads it as it does any other segment.
    private void Revert(SegmentRecord lost, SnapshotRecord snapshot, List<(SessionId, string)> closed)
    {
        SegmentRecord replacement = assessor.ReplacementOf(lost, snapshot);
        if (!TryResize(replacement, snapshot.Find(replacement.SavedId)!.Value.Size))
            return;
        // Only readers can keep a superseded segment.
        if (lost.Writer.Value != 0)
            CloseUsers(lost, snapshot, closed);
        segments.Supersede(lost);
        segments.GrantWrite(replacement, default);
        segments.Add(replacement);
        SegmentLoss loss = segments.LossOf(replacement);
        (loss.Blocked, loss.Forced) = (true, segments.LossOf(lost).Forced);
        loss.Extents.AddAll(replacement.Held);
        if (lost.Readers.Count == 0)
            segmentLifecycle.Destroy(lost);
        else
            CloseUsers(lost, snapshot, closed);
    }

    private void CloseUsers(SegmentRecord segment, SnapshotRecord snapshot, List<(SessionId, string)> closed)
    {
        foreach (ulong user in segment.Readers.Append(segment.Writer.Value).Where(static id => id != 0).ToArray())
        {
            sessions.EndSession(new SessionId(user));
            closed.Add((new SessionId(user), WhyClosed(segment, snapshot.Info)));
        }
    }

    private bool TryResize(SegmentRecord segment, long size)
    {
        if (planner.CheckGrowth(segment, size, out List<(long, long)> served) is not null)
            return false;
        ExtentRuns growth = RecoveryPlanner.GrowthOf(segment, size);
        foreach (long extent in growth.All())
        {
            ShardId shard = shards.ShardOf(segment, extent);
            if (shards[shard.Value].State != ShardState.Lost)
                continue;
            bool held = segment.Held.Contains(extent);
            long before = held ? segment.ChargeOf(extent, segment.Size) : 0;
            shards.AddHeld(segment, shard, held ? 0 : 1, segment.ChargeOf(extent, size) - before);
        }
        ledger.Charge(segment, served, size);
        if (Layout.PagesFor(size) < Layout.PagesFor(segment.Size))
        {
            long first = Layout.ExtentOfPage(Layout.PagesFor(size));
            List<(long, long)> cut = [.. segment.Held.Except(growth).Within(first, long.MaxValue, present: true)];
            ledger.Uncharge(segment, cut, size);
        }
        segment.Held.AddAll(growth);
        segment.Size = size;
        quotas.Book(segment);
        segments.MarkChanged(segment);
        return true;
    }

    private RecoveryJob JobOf(RecoveryPlan plan, HashSet<SiloId> away)
    {
        var job = new RecoveryJob(decrees.Current);
        foreach (Assessment it in plan.With(RecoveryStep.Load))
        {
            if (segments.IsBlocked(it.Segment) && LossAssessor.HasShapeOf(it.Segment, it.Snapshot!))
                job.Entries.Add(it.Segment.Id.Value, new JobEntry(it.Snapshot!.Info.Id, it.Lost, it.Survivors));
        }
        if (job.Entries.Count > 0)
            AddLostShards(job, plan.Loaders);
        else
            AddChecks(job, plan);
        foreach ((ulong number, JobEntry entry) in job.Entries)
        {
            bool fences = entry.Snapshot != 0 && entry.Load.Runs.Count > 0;
            SegmentRecord segment = segments[number];
            if (fences && !pause.HasLastedSince(number, entry.Snapshot))
                segments.LastWriters.MarkLoss(segment);
            foreach (
                ushort index in assessor.ShardsOf(segment, entry.Load).Concat(assessor.ShardsOf(segment, entry.Compare))
            )
                AddServedShard(job, index, fences);
        }
        job.Absent.UnionWith(
            silos
                .Values.Where(silo => !assessor.IsPresent(silo.Member.Id, away))
                .Select(static it => it.Member.Id.Value)
        );
        return job;
    }

    // Whatever else the lost shards hold must answer Lost afterwards, never zeros.
    private void AddLostShards(RecoveryJob job, SortedDictionary<ushort, SiloId> loaders)
    {
        foreach ((ushort index, SiloId loader) in loaders)
        {
            job.Shards.Add(index, new JobShard(shards[index].Epoch, loader, shards[index].Bytes));
            job.Silos[loader.Value] = (silos[loader.Value].Member.Incarnation, 0);
        }
        foreach (SegmentRecord segment in segments.Values.Where(it => !job.Entries.ContainsKey(it.Id.Value)))
        {
            ExtentRuns lost = segment.Held.Where(extent => loaders.ContainsKey(shards.ShardOf(segment, extent).Value));
            if (lost.Runs.Count > 0)
                job.Entries.Add(segment.Id.Value, new JobEntry(0, lost, new ExtentRuns()));
        }
    }

    private void AddChecks(RecoveryJob job, RecoveryPlan plan)
    {
        foreach (Assessment it in plan.With(RecoveryStep.Compare))
            job.Entries.Add(it.Segment.Id.Value, new JobEntry(it.Snapshot!.Info.Id, new ExtentRuns(), it.Survivors));
        foreach (Assessment it in plan.With(RecoveryStep.Release))
        {
            ExtentRuns served = it.Lost.Where(extent =>
                shards[shards.ShardOf(it.Segment, extent).Value].State == ShardState.Served
            );
            job.Entries.Add(it.Segment.Id.Value, new JobEntry(0, served, new ExtentRuns()) { Releases = true });
        }
    }

    // A closed session gets no further view, so with a new epoch it cannot read a page that went back in time.
    private void AddServedShard(RecoveryJob job, ushort index, bool fences)
    {
        if (shards[index].State != ShardState.Served || (!fences && job.Shards.ContainsKey(index)))
            return;
        if (fences)
            shards.RaiseEpoch(index);
        job.Shards[index] = new JobShard(shards[index].Epoch, default, 0);
        foreach (Replica replica in shards[index].Replicas)
            job.Silos[replica.Silo.Value] = (replica.Incarnation, 0);
    }

    private static string WhyClosed(SegmentRecord segment, SnapshotInfo snapshot) =>
        $"{segment.Title}, which this program had open, lost pages and went back to snapshot "
        + $"{snapshot.Name} of {SnapshotText.Utc(snapshot.TimeMs)}. Restart the program.";
}
