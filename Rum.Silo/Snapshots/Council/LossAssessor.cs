using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>What the next job does about a lost segment.</summary>
internal enum RecoveryStep
{
    None,

    /// <summary>Compares the pages that survived with the snapshot, and changes nothing.</summary>
    Compare,

    /// <summary>Loads the lost extents.</summary>
    Load,

    /// <summary>Marks the lost extents after a failed load, so that the rest can be read again.</summary>
    Release,

    /// <summary>Gives a name a new segment, into which its earlier one is then loaded.</summary>
    Revert,
}

/// <summary>A segment that has lost pages, and what can be done about it now.</summary>
/// <param name="Lost">The extents that must be replaced.</param>
/// <param name="Survivors">The extents that stay as they are.</param>
internal sealed record Assessment(SegmentRecord Segment, ExtentRuns Lost, ExtentRuns Survivors)
{
    public LossState State { get; init; } = LossState.Recovering;

    public RecoveryStep Step { get; init; }

    public SnapshotRecord? Snapshot { get; init; }

    public string Detail { get; init; } = "";
}

/// <summary>Decides for each lost segment to which snapshot it returns, or why it cannot. Changes nothing.</summary>
internal sealed class LossAssessor(
    ClusterPolicy policy,
    SiloTable silos,
    SegmentTable segments,
    ShardTable shards,
    SnapshotTable snapshots
)
{
    /// <summary>Whether any segment may have lost pages.</summary>
    public bool AnyLoss => segments.Losses.Count > 0 || shards.AnyLost;

    /// <summary>The named segments that have lost pages, with the extents concerned.</summary>
    public IEnumerable<(SegmentRecord Segment, ExtentRuns Lost)> LostSegments() =>
        from segment in shards.AnyLost ? segments.Values : segments.Losses.Keys.Select(number => segments[number])
        where segment.IsNamed
        let lost = LostExtents(segment)
        where lost.Runs.Count > 0
        select (segment, lost);

    public ExtentRuns LostExtents(SegmentRecord segment)
    {
        ExtentRuns lost = shards.AnyLost
            ? segment.Held.Where(extent => shards[shards.ShardOf(segment, extent).Value].State == ShardState.Lost)
            : new ExtentRuns();
        if (segments.Losses.TryGetValue(segment.Id.Value, out SegmentLoss? loss))
            lost.AddAll(loss.Extents);
        return lost;
    }

    public Assessment Assess(SegmentRecord segment, ExtentRuns lost, bool automatic, HashSet<SiloId> away)
    {
        SegmentLoss loss = segments.Losses.GetValueOrDefault(segment.Id.Value) ?? new SegmentLoss();
        Assessment found = Choose(new Assessment(segment, lost, segment.Held.Except(lost)), loss, automatic, away);
        bool givenUp = found.State is not (LossState.Recovering or LossState.WaitsForSilo);
        return loss.Blocked && givenUp && Obstacle(found with { Survivors = new() }, away) is null
            ? found with
            {
                Step = RecoveryStep.Release,
            }
            : found;
    }

    /// <summary>The snapshots to which a segment can return, the newest first.</summary>
    public IEnumerable<SnapshotRecord> Holding(SegmentRecord segment) =>
        snapshots.HoldingWhole(segment.SavedId).Concat(HoldingEarlier(segment));

    /// <summary>
    /// A segment of no size yet in the shards of the version that a snapshot has of a lost one's name. It has a new
    /// number, because silos refuse that of a freed segment, and the lost version's must never mean other bytes.
    /// </summary>
    public SegmentRecord ReplacementOf(SegmentRecord lost, SnapshotRecord snapshot)
    {
        SnapshotSegment saved = snapshot.VersionOf(lost)!.Value;
        // It belongs to the operators if either version did.
        KeyOwner owner = KeyOwner.OfSegment(KeyOwner.OfSegment(lost.Id) == KeyOwner.Operators ? lost.Id : saved.Id);
        return new SegmentRecord
        {
            Id = owner.MarkSegment(segments.NextNumber),
            Key = lost.Key,
            Tag = policy.Level >= FeatureLevel.V05 ? saved.Tag ?? lost.Tag : lost.Tag,
            Copies = Math.Min(saved.Copies, shards.CopiesMaxAt(saved.FirstShard)),
            Flags = (saved.Flags & ~SegmentName.PerTenant) | (lost.Flags & SegmentName.PerTenant),
            Owner = default,
            FirstShard = saved.FirstShard,
            RevertsTo = saved.Id,
        };
    }

    public bool IsPresent(SiloId silo, HashSet<SiloId> away) =>
        silos.TryGetValue(silo.Value, out SiloRecord? record)
        && record.Member.State is MemberState.Up or MemberState.Draining
        && !away.Contains(silo);

    /// <summary>Whether the segment has the size and the extents that it had in the snapshot.</summary>
    public static bool HasShapeOf(SegmentRecord segment, SnapshotRecord snapshot) =>
        snapshot.Find(segment.SavedId)?.Size == segment.Size
        && segment.Held.Within(0, Layout.ExtentsFor(segment.Size), present: false).Count == 0;

    /// <summary>The distinct shards of some extents of a segment.</summary>
    public IEnumerable<ushort> ShardsOf(SegmentRecord segment, ExtentRuns extents) =>
        extents.All().Select(extent => shards.ShardOf(segment, extent).Value).Distinct();

    private Assessment Choose(Assessment it, SegmentLoss loss, bool automatic, HashSet<SiloId> away)
    {
        SegmentRecord segment = it.Segment;
        if (snapshots.Find(loss.Forced) is { } forced)
            return forced.Find(segment.SavedId) is null
                ? Revert(it with { Snapshot = forced }, away)
                : Prepare(it with { Snapshot = forced }, RecoveryStep.Load, everything: true, away);
        bool unreadable = false;
        foreach (SnapshotRecord snapshot in Holding(segment))
        {
            Assessment with = it with { Snapshot = snapshot };
            RecoveryVerdict verdict = loss.Verdicts.GetValueOrDefault(snapshot.Info.Id);
            bool survivors = it.Survivors.Runs.Count > 0;
            if (!automatic)
                return with with { State = LossState.WaitsForOperator, Detail = "automatic recovery is off" };
            if (verdict == RecoveryVerdict.Unreadable)
            {
                // An older snapshot is the answer only when every disk that holds this one has been read.
                if (AbsentSaver(segment, snapshot, away, needsAll: true) is { } absent)
                    return WaitsFor(with, absent);
                unreadable = true;
                continue;
            }
            if (verdict == RecoveryVerdict.NoMemory)
                return with with { State = LossState.NoCapacity, Detail = loss.Reason };
            if (survivors && (verdict == RecoveryVerdict.Newer || !HasShapeOf(segment, snapshot)))
            {
                // A replica that does not answer may have restarted, and then nothing newer has survived.
                return AbsentReplica(segment, it.Survivors, away) is { } absent
                    ? WaitsFor(with, absent)
                    : with with
                    {
                        State = LossState.WaitsForOperator,
                        Detail = "going back would discard newer pages that survived",
                    };
            }
            if (snapshot.Find(segment.SavedId) is null)
                return Revert(with, away);
            return survivors && verdict != RecoveryVerdict.Unchanged
                ? Prepare(with, RecoveryStep.Compare, everything: false, away)
                : Prepare(with, RecoveryStep.Load, everything: !survivors, away);
        }
        return it with
        {
            State = unreadable ? LossState.Unreadable : LossState.NoSnapshot,
            Detail = unreadable ? loss.Reason : "",
        };
    }

    // Those before the snapshots of this segment, back to when its name did not exist. Below feature level 4, only a
    // published version stands in for another.
    private IEnumerable<SnapshotRecord> HoldingEarlier(SegmentRecord segment)
    {
        SegmentFlags required = policy.Level >= FeatureLevel.V05 ? SegmentFlags.None : VersionFlags.Published;
        if (!segment.Flags.HasFlag(required))
            return [];
        ulong oldest = snapshots.HoldingWhole(segment.SavedId).LastOrDefault()?.Info.Id ?? ulong.MaxValue;
        return snapshots
            .Complete.Where(it => it.Info.Id < oldest)
            .TakeWhile(it => it.VersionOf(segment) is { } saved && saved.Flags.HasFlag(required))
            .Where(it => !it.Missing(shards.RingShards).Contains(it.VersionOf(segment)!.Value.Id.Value));
    }

    private Assessment Revert(Assessment it, HashSet<SiloId> away) =>
        AbsentSaver(ReplacementOf(it.Segment, it.Snapshot!), it.Snapshot!, away, needsAll: false) is { } saver
            ? WaitsFor(it, saver)
            : it with
            {
                Step = RecoveryStep.Revert,
            };

    private Assessment Prepare(Assessment it, RecoveryStep step, bool everything, HashSet<SiloId> away)
    {
        if (everything)
            it = it with { Lost = ExtentsIn(it.Segment, it.Snapshot!), Survivors = new() };
        if (AbsentSaver(it.Segment, it.Snapshot!, away, needsAll: false) is { } saver)
            return WaitsFor(it, saver);
        return Obstacle(it, away) ?? it with { Step = step };
    }

    // Every replica of a served shard takes part in a job, and a replica that is catching up would miss its changes.
    private Assessment? Obstacle(Assessment it, HashSet<SiloId> away)
    {
        if ((AbsentReplica(it.Segment, it.Lost, away) ?? AbsentReplica(it.Segment, it.Survivors, away)) is { } absent)
            return WaitsFor(it, absent);
        return ReplicasOf(it.Segment, it.Lost)
            .Concat(ReplicasOf(it.Segment, it.Survivors))
            .Any(static replica => replica.State == ReplicaState.Learning)
            ? it with
            {
                Detail = "its shards are being re-replicated first",
            }
            : null;
    }

    private SiloId? AbsentReplica(SegmentRecord segment, ExtentRuns extents, HashSet<SiloId> away) =>
        ReplicasOf(segment, extents)
            .Select(static replica => (SiloId?)replica.Silo)
            .FirstOrDefault(silo => !IsPresent(silo!.Value, away));

    private IEnumerable<Replica> ReplicasOf(SegmentRecord segment, ExtentRuns extents) =>
        ShardsOf(segment, extents)
            .Where(index => shards[index].State == ShardState.Served)
            .SelectMany(index => shards[index].Replicas);

    private SiloId? AbsentSaver(SegmentRecord segment, SnapshotRecord snapshot, HashSet<SiloId> away, bool needsAll)
    {
        foreach (ushort shard in ShardsOf(segment, ExtentsIn(segment, snapshot)))
        {
            SiloSet savers = snapshot.Shards.GetValueOrDefault(shard);
            SiloId? absent = null;
            bool anyPresent = false;
            for (int i = 0; i < savers.Count; i++)
            {
                if (IsPresent(savers[i], away))
                    anyPresent = true;
                else if (snapshot.FaultOf(shard, savers[i]) is not { IsGone: true })
                    absent = savers[i];
            }
            if (absent is not null && (needsAll || !anyPresent))
                return absent;
        }
        return null;
    }

    private static ExtentRuns ExtentsIn(SegmentRecord segment, SnapshotRecord snapshot)
    {
        var all = new ExtentRuns();
        all.Add(0, Layout.ExtentsFor(snapshot.Find(segment.SavedId)!.Value.Size));
        return all;
    }

    private Assessment WaitsFor(Assessment it, SiloId silo) =>
        it with
        {
            State = LossState.WaitsForSilo,
            Detail =
                $"silo {silos[silo.Value].Member.Name} holds pages of it and is not available. Start it. "
                + SnapshotText.GiveUp(silos[silo.Value].Member.Name, silo.Value),
        };
}
