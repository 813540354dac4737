using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Changes the number of copies of existing segments: on command, and when a new cluster gets its second silo. The
/// shards then copy or drop replicas as they do in a repair.
/// </summary>
internal sealed class CopyChanges(
    DecreeCounter decrees,
    ClusterPolicy policy,
    SiloTable silos,
    SegmentTable segments,
    ShardTable shards,
    TenantQuotas quotas
)
{
    public Result Execute(Configure configure)
    {
        if (policy.Level < FeatureLevel.V05 || ClusterPolicy.CheckCopies(configure.Copies) is not null)
            return policy.Execute(configure);
        SegmentRecord[] changed = [.. segments.Values.Where(it => it.FollowsCluster && it.Copies != configure.Copies)];
        if (Check(changed, configure.Copies) is { } refusal)
            return Refuse(refusal);
        Apply(changed, configure.Copies, followsCluster: true);
        return policy.Execute(configure);
    }

    public Result Execute(SetCopies set)
    {
        byte copies = set.Copies == 0 ? policy.DefaultCopies : set.Copies;
        if ((ClusterPolicy.CheckCopies(copies) ?? CheckNamed(set)) is { } wrong)
            return decrees.Refuse(wrong);
        SegmentRecord[] changed =
        [
            .. set.Segments.Count == 0
                ? segments.Values.Where(static it => !it.IsPinned)
                : set.Segments.Distinct().Select(it => segments[it.Value]),
        ];
        if (Check(changed, copies) is { } refusal)
            return Refuse(refusal);
        Apply(changed, copies, followsCluster: set.Copies == 0);
        return decrees.Done();
    }

    /// <summary>After a command that may have added capacity, or segments that lack copies.</summary>
    public void Follow(Command command)
    {
        bool matters =
            command is Join or Resume or Drain or RaiseLevel or OfferMemory or LimitSilo or Dropped
            || command is SetQuota or CommitRestore or ReportRecovery or ReserveSparse;
        if (!matters || Goal is not { } copies)
            return;
        SegmentRecord[] raised =
        [
            .. Lagging(copies).Where(it => quotas.CheckCopies(it.Key, it, copies) is null).SelectMany(static it => it),
        ];
        if (CheckCapacity(raised, copies) is { } lack)
        {
            // The silos answer with ReserveSparse, which must not ask them again.
            if (lack.Error == RumError.OutOfMemory && command is not ReserveSparse)
                silos.ContendReservations();
            return;
        }
        Apply(raised, copies, followsCluster: true);
        policy.Execute(new Configure(copies, policy.DefaultRacks));
    }

    /// <inheritdoc cref="ClusterStatus.CopiesObstacle"/>
    public string FindObstacle(Describe asked) =>
        Goal is { } copies
            ? Check(
                [.. Lagging(copies).SelectMany(static it => it).Where(it => asked.Shows(it.Id.Value))],
                copies
            )?.Message
                ?? ""
            : "";

    // The number that data which follows the cluster should have, if not all of it has.
    private byte? Goal =>
        policy.Level < FeatureLevel.V05 ? null
        : policy.RisesToTwo ? (silos.Values.Count(static it => it is { Takes: true, Offered: > 0 }) > 1 ? 2 : null)
        : shards.AnyFollowerBelow(policy.DefaultCopies) ? policy.DefaultCopies
        : null;

    private static IEnumerable<IGrouping<KeyOwner, SegmentRecord>> ByOwner(IEnumerable<SegmentRecord> some) =>
        some.GroupBy(static it => KeyOwner.Of(it.Id.Value));

    private static bool MayChange(SessionId session, SegmentRecord segment) =>
        session.Value == 0
        || segment.Writer == session
        || (segment.Readers.Contains(session.Value) && !segment.IsPublished && !segment.Grantees.Contains(session));

    private Result Refuse(Refusal refusal)
    {
        if (refusal.Error == RumError.OutOfMemory)
            silos.ContendReservations();
        return decrees.Refuse(refusal);
    }

    private IEnumerable<IGrouping<KeyOwner, SegmentRecord>> Lagging(byte copies) =>
        ByOwner(segments.Values.Where(it => it.FollowsCluster && it.Copies < copies));

    private Refusal? CheckNamed(SetCopies set)
    {
        if (set.Session.Value != 0 && set.Segments.Count == 0)
            return new Refusal(RumError.Forbidden, "only an operator can change the copies of all segments.");
        foreach (SegmentId id in set.Segments)
        {
            if (!segments.TryGetValue(id.Value, out SegmentRecord? segment) || !MayChange(set.Session, segment))
                return new Refusal(RumError.NotFound, $"{id} does not exist or is not this session's.");
            if (set.Session.Value != 0 && segment.Writer.Value != 0 && segment.Writer != set.Session)
                return new Refusal(RumError.SegmentBusy, "it is open for writing by another session.");
            if (segment.IsPinned)
                return new Refusal(RumError.InvalidArgument, $"{segment.Title} is pinned to silos, and keeps those.");
        }
        return null;
    }

    private Refusal? Check(SegmentRecord[] changed, byte copies) =>
        CheckCapacity(changed, copies)
        ?? ByOwner(changed).Select(it => quotas.CheckCopies(it.Key, it, copies)).FirstOrDefault(it => it is not null);

    private Refusal? CheckCapacity(SegmentRecord[] changed, byte copies)
    {
        SegmentRecord[] raised = Array.FindAll(changed, it => it.Copies < copies);
        if (raised.Length == 0)
            return null;
        var capacity = new CopyCapacity(silos, shards);
        if (capacity.Silos < copies)
            return new Refusal(
                RumError.InvalidArgument,
                $"{copies} copies need {copies} running silos that offer memory; the cluster has {capacity.Silos}. "
                    + "Start more silos."
            );
        long free = capacity.Free;
        return capacity.TryAdd(raised.SelectMany(shards.ShardsOf).Distinct(), copies, out long needed)
            ? null
            : new Refusal(
                RumError.OutOfMemory,
                $"{copies} copies need {ByteText.Format(needed)} more, and the silos have {ByteText.Format(free)} free"
                    + (needed > free ? "" : ", but too little of that on those that lack the data")
                    + ". Free memory, or add capacity."
            );
    }

    private void Apply(SegmentRecord[] changed, byte copies, bool followsCluster)
    {
        shards.SetCopies(changed, copies, followsCluster);
        foreach (SegmentRecord segment in changed)
        {
            quotas.Book(segment);
            segments.MarkChanged(segment);
        }
    }
}
