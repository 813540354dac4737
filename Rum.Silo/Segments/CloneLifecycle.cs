using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// A clone is anonymous until it is complete, so no other session can open it and it is freed if its session ends.
/// It is charged in full, because writes and re-replication turn shared pages into separate ones.
/// </summary>
internal sealed class CloneLifecycle(
    DecreeCounter decrees,
    SegmentTable segments,
    SessionTable sessions,
    ShardTable shards,
    Ledger ledger,
    AllocationMoves moves,
    SegmentPlacement placement,
    TenantQuotas quotas,
    RestoreState restores,
    SegmentLifecycle segmentLifecycle
)
{
    public Result Execute(BeginClone begin)
    {
        if (
            (
                CheckSource(begin, out SegmentRecord source)
                ?? segmentLifecycle.CheckKey(begin.Key, KeyOwner.Of(begin.Session.Value), begin.Tag)
                ?? FindLoss(source, begin.Session)
                ?? quotas.Check(begin)
            ) is
            { } wrong
        )
            return decrees.Refuse(wrong);
        SegmentRecord clone = placement.NewClone(source, begin.Session);
        List<(long, long)> ranges = [(0, Layout.ExtentsFor(source.Size))];
        if (moves.Plan(clone, ranges, source.Size) is { } refusal)
            return decrees.Refuse(refusal);

        ledger.Charge(clone, ranges, source.Size);
        clone.Size = source.Size;
        // One token makes the versions of both segments comparable, by which a silo recognizes a delayed request.
        (clone.Token, clone.Writer) = (source.Token, begin.Session);
        // Another session wrote a published source, so only a newer token is above all versions of its pages.
        if (source.Writer != begin.Session)
            segments.GrantWrite(clone, begin.Session);
        segments.Add(clone);
        quotas.Book(clone);
        sessions[begin.Session.Value].Segments.Add(clone.Id.Value);
        return segmentLifecycle.Opened(clone, clone.Token);
    }

    public Result Execute(CommitClone commit)
    {
        KeyOwner tenant = KeyOwner.Of(commit.Session.Value);
        if (
            segments.GetValueOrDefault(commit.Segment.Value) is not { IsAnonymous: true } clone
            || clone.Owner != commit.Session
        )
            return decrees.Refuse(RumError.NotFound, $"{commit.Segment} is not an unfinished clone of this session.");
        if ((segmentLifecycle.CheckKey(commit.Key, tenant, commit.Tag) ?? FindLoss(clone, commit.Session)) is { } wrong)
            return decrees.Refuse(wrong);
        if (commit.Key != UInt128.Zero)
        {
            (clone.Key, clone.Tag, clone.Owner) = (commit.Key, commit.Tag, default);
            clone.Flags |= tenant.IsTenant ? SegmentName.PerTenant : SegmentFlags.None;
            segments.Publish(clone);
            restores.Forget(clone.Name);
        }
        return segmentLifecycle.Opened(clone, clone.Token);
    }

    private Refusal? CheckSource(BeginClone begin, out SegmentRecord source)
    {
        bool reads =
            segments.TryGetValue(begin.Source.Value, out source!) && source.Readers.Contains(begin.Session.Value);
        return reads && source.Grantees.Contains(begin.Session) ? SegmentLifecycle.OnlyToRead
            : reads && source.IsPublished ? null
            : segmentLifecycle.CheckWriter(begin.Session, begin.Source, out source);
    }

    private Refusal? FindLoss(SegmentRecord segment, SessionId asker)
    {
        for (long extent = 0; extent < Layout.ExtentsFor(segment.Size); extent++)
        {
            if (
                shards[shards.ShardOf(segment, extent).Value].State == ShardState.Lost
                || segments.HasLost(segment, extent)
            )
            {
                return new Refusal(
                    RumError.ShardLost,
                    $"{segment.TitleFor(asker)} has lost pages, so no clone was made. "
                        + "Recover the source (rum status), and clone it again."
                );
            }
        }
        return null;
    }
}
