using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Follows the running recovery job until it is committed or aborted.</summary>
internal sealed class RecoveryLifecycle(
    DecreeCounter decrees,
    SiloTable silos,
    SegmentTable segments,
    DropQueues drops,
    ShardTable shards,
    SnapshotTable snapshots,
    RecoveryTable table
)
{
    public Result Execute(ReportRecovery report)
    {
        if (
            table.Job is not { } job
            || job.Id != report.Job
            || !job.Silos.TryGetValue(report.Silo.Silo.Value, out (Incarnation Incarnation, byte Percent) silo)
            || silo.Incarnation != report.Silo.Incarnation
        )
            return NoJob(report.Job);
        if (!CouncilLimits.IsTime(report.TimeMs))
            return decrees.Refuse(RumError.InvalidArgument, "a recovery report needs a valid time.");
        job.Silos[report.Silo.Silo.Value] = (silo.Incarnation, Math.Max(silo.Percent, report.Percent));
        if (job.Silos.Values.All(static it => it.Percent == 100))
            Commit(report.TimeMs);
        return decrees.Done();
    }

    public Result Execute(FailRecovery fail)
    {
        if (table.Job is not { } job || job.Id != fail.Job)
            return NoJob(fail.Job);
        if (fail.Verdict <= RecoveryVerdict.Unchanged || fail.Reason.Length > FailRecovery.ReasonMax)
            return decrees.Refuse(RumError.InvalidArgument, "a recovery failure needs a verdict and a short reason.");
        foreach (SegmentId id in fail.Segments)
        {
            if (
                !job.Entries.TryGetValue(id.Value, out JobEntry? entry)
                || entry.Snapshot == 0
                || entry.Failure >= fail.Verdict
                || !segments.TryGetValue(id.Value, out SegmentRecord? segment)
            )
                continue;
            entry.Failure = fail.Verdict;
            segments.LossOf(segment).Reason = fail.Reason;
        }
        return decrees.Done();
    }

    public Result Execute(AbortRecovery abort)
    {
        if (table.Job?.Id == abort.Job)
            Abort();
        return decrees.Done();
    }

    /// <summary>Draws the consequences of any command for the running job and for lost segments.</summary>
    public void Follow(Command command, bool viewChanged)
    {
        if (table.Job is null && segments.Losses.Count == 0)
            return;
        if (command is Resize resize)
            FollowShrink(resize.Segment);
        else if (command is ChargeExtents charge)
            FollowShrink(charge.Segment);
        else if ((command is Join && viewChanged) || command is ReportSnapshotCopies { Damage: "" })
            ForgetVerdicts();
        if (table.Job is not { } job)
            return;
        // No silo reports on a job that has none: it only releases segments whose shards are all lost.
        if (job.Silos.Count == 0)
            Commit(0);
        else if ((viewChanged && !IsIntact(job)) || (command is DeleteSnapshot delete && Reads(job, delete.Snapshot)))
            Abort();
    }

    /// <summary>Cancels the running job, if there is one. Its segments stay blocked.</summary>
    public void Abort()
    {
        if (table.Job is null)
            return;
        RecoveryJob job = table.Finish();
        foreach ((ushort index, JobShard shard) in job.Shards)
        {
            if (!IsStillLost(index, shard))
                continue;
            // With the new epoch the loader stops before it carries out the drop.
            shards.RaiseEpoch(index);
            if (silos.FindIncarnation(shard.Loader, job.Silos[shard.Loader.Value].Incarnation) is not { } loader)
                continue;
            loader.Charged += shard.Bytes;
            drops.DropShard(loader, index, shard.Bytes);
        }
        snapshots.Announce();
    }

    private void Commit(long timeMs)
    {
        RecoveryJob job = table.Finish();
        foreach ((ushort index, JobShard shard) in job.Shards)
            if (IsStillLost(index, shard))
                shards.Revive(index, silos[shard.Loader.Value]);
        foreach ((ulong number, JobEntry entry) in job.Entries)
            if (segments.TryGetValue(number, out SegmentRecord? segment))
                Settle(segment, entry, timeMs);
        shards.SettleWaiting();
        // A snapshot point that was taken during the job must not count as one of the recovered segments.
        decrees.ViewChanged();
        snapshots.Announce();
    }

    private void Settle(SegmentRecord segment, JobEntry entry, long timeMs)
    {
        SegmentLoss loss = segments.LossOf(segment);
        bool loads = entry.Load.Runs.Count > 0;
        if (entry.Snapshot == 0)
        {
            loss.Extents.AddAll(entry.Load);
            loss.Blocked &= !entry.Releases;
        }
        else if (entry.Failure != RecoveryVerdict.None)
            (loss.Verdicts[entry.Snapshot], loss.Forced) = (entry.Failure, 0);
        else if (!loads)
            loss.Verdicts[entry.Snapshot] = RecoveryVerdict.Unchanged;
        else
        {
            segments.Losses.Remove(segment.Id.Value);
            segment.RevertsTo = default;
            table.AddRecovered(segment, snapshots.Find(entry.Snapshot)!, timeMs);
        }
    }

    // An extent that was given back is no longer lost, and a mark that a silo placed on it must go.
    private void FollowShrink(SegmentId id)
    {
        if (!segments.TryGetValue(id.Value, out SegmentRecord? segment))
            return;
        if (segments.Losses.TryGetValue(id.Value, out SegmentLoss? loss))
            loss.Extents = loss.Extents.Where(segment.Held.Contains);
        if (table.Job is not { } job || !job.Entries.TryGetValue(id.Value, out JobEntry? entry))
            return;
        ExtentRuns gone = entry.Load.Except(segment.Held);
        if (gone.Runs.Count == 0)
            return;
        Abort();
        foreach ((ushort number, (Incarnation incarnation, _)) in job.Silos)
        {
            if (silos.FindIncarnation(new SiloId(number), incarnation) is not { } silo)
                continue;
            foreach ((long first, long end) in gone.Runs)
            {
                long pages = (end - first) * Layout.PagesPerExtent;
                drops.DropPages(silo, id, first * Layout.PagesPerExtent, pages, freed: false, 0);
            }
        }
    }

    private void ForgetVerdicts()
    {
        foreach (SegmentLoss loss in segments.Losses.Values)
            loss.Verdicts.Clear();
    }

    // A lost shard changes only when its last segment is freed, and then the job can do without it.
    private bool IsIntact(RecoveryJob job) =>
        job.Silos.All(it =>
            silos.FindIncarnation(new SiloId(it.Key), it.Value.Incarnation) is { Member.State: not MemberState.Silent }
        ) && job.Shards.All(it => it.Value.Loader.Value != 0 || shards[it.Key].Epoch == it.Value.Epoch);

    private bool IsStillLost(ushort index, JobShard shard) =>
        shard.Loader.Value != 0 && shards[index].State == ShardState.Lost && shards[index].Epoch == shard.Epoch;

    private static bool Reads(RecoveryJob job, ulong snapshot) =>
        job.Entries.Values.Any(entry => entry.Snapshot == snapshot);

    private Result NoJob(ulong job) => decrees.Refuse(RumError.StaleView, $"recovery job {job} is not running.");
}
