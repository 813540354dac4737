using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// What a restore makes is its session's alone, and ends with it, until one decree puts all of it in place.
/// </summary>
internal sealed class RestoreLifecycle(
    DecreeCounter decrees,
    ClusterPolicy policy,
    SegmentTable segments,
    SessionTable sessions,
    ShardTable shards,
    SegmentPlacement placement,
    RestoreState restores,
    SegmentLifecycle segmentLifecycle,
    SessionLifecycle sessionLifecycle
)
{
    public Result Execute(BeginRestore begin)
    {
        if (begin.Before != restores.Count)
            return begin.Before + 1 == restores.Count
                ? decrees.Done()
                : decrees.Refuse(RumError.StaleView, $"this cluster has already been restored {restores.Count} times.");
        if (restores.UnderWay is { } other)
            return decrees.Refuse(RumError.Pending, $"{other}, is in progress.");
        if (sessions.Count > 0 && !begin.GiveUp)
        {
            string names = string.Join(
                ", ",
                sessions.Values.Take(3).Select(static session => $"{session.Id} ({session.ClientName})")
            );
            return decrees.Refuse(
                RumError.SegmentBusy,
                $"a restore closes all sessions, and there "
                    + $"{(sessions.Count == 1 ? "is one" : $"are {sessions.Count}")}: {names}. Stop those "
                    + $"programs."
            );
        }
        FenceOffSessions();
        return decrees.Done();
    }

    public Result Execute(RestoreSegment restore)
    {
        Allocate segment = restore.Segment with { Tag = restore.Tag };
        if (!restores.IsRunBy(segment.Session) || segment.Key == UInt128.Zero)
            return decrees.Refuse(RumError.InvalidArgument, RestoreState.NoRestore(segment.Session));
        var name = SegmentName.Of(segment.Key, restore.Owner, segment.Flags);
        if (restores.IsBeingRestored(name))
            return decrees.Refuse(restores.Missing(name.Key, name.Tenant));
        if (placement.CheckRestore(segment) is { } wrong)
            return decrees.Refuse(wrong);
        if (
            !restores.Replaces
            && segments.Names.CollidingWith(segment.Key, restore.Owner, segment.Flags).FirstOrDefault() is { } existing
        )
            return decrees.Refuse(SegmentLifecycle.Exists(existing, restore.Tag ?? existing.Tag));
        Result made = segmentLifecycle.Create(segment, segment.Session, restore.Owner);
        if (made.Error == RumError.None)
            restores.Add(name);
        return made;
    }

    public Result Execute(CommitRestore commit)
    {
        if (!restores.IsRunBy(commit.Session))
            return decrees.Refuse(RumError.InvalidArgument, RestoreState.NoRestore(commit.Session));
        SortedSet<ulong> own = sessions[commit.Session.Value].Segments;
        SegmentRecord[] made =
        [
            .. own.Select(number => segments[number]).Where(static segment => segment.IsBeingRestored),
        ];
        // Its pages were written, and a silo that had the only copies has ended since.
        if (FindLoss(made) is { } loss)
            return decrees.Refuse(loss);
        SegmentRecord[] replaced =
        [
            .. made.OrderBy(static segment => segment.Name)
                .SelectMany(it => segments.Names.CollidingWith(it.Key, KeyOwner.Of(it.Id.Value), it.Flags))
                .Distinct(),
        ];
        // As in a publication, the readers of a published version keep it.
        Array.ForEach(Array.FindAll(replaced, static it => it.IsPublished), segmentLifecycle.Supersede);
        replaced = Array.FindAll(replaced, static it => !it.IsPublished);
        Result result = decrees.Done();
        if (policy.Level >= FeatureLevel.V03)
            result = CloseUsersOf(replaced, commit.Session);
        else if (replaced.Length > 0)
            FenceOffSessions(except: commit.Session);
        foreach (SegmentRecord old in replaced)
        {
            own.Remove(old.Id.Value);
            segmentLifecycle.Destroy(old);
        }
        foreach (SegmentRecord segment in made)
        {
            own.Remove(segment.Id.Value);
            (segment.Owner, segment.Writer) = (default, default);
            segments.Publish(segment);
        }
        restores.Complete();
        return result;
    }

    public Result Execute(FreeForRestore free)
    {
        if (!restores.IsRunBy(free.Session) || !restores.Replaces)
            return decrees.Refuse(RumError.InvalidArgument, RestoreState.NoRestore(free.Session));
        if (segments.GetValueOrDefault(free.Segment.Value) is not { IsNamed: true } old)
            return decrees.Done();
        Result result = CloseUsersOf([old], free.Session);
        sessions[free.Session.Value].Segments.Remove(old.Id.Value);
        segmentLifecycle.Destroy(old);
        return result;
    }

    /// <summary>Whether a session's memory keeps a lost shard from being used again.</summary>
    public bool HoldsLostShard(SessionId session) =>
        sessions.IsOpen(session) && FindLoss([.. sessions.KeptBy(session)]) is not null;

    // A closed session gets no further view, so new epochs fence it even after the silos have forgotten the segment.
    private Result CloseUsersOf(SegmentRecord[] replaced, SessionId restore)
    {
        var users = new SortedDictionary<ulong, (SessionId, string)>();
        var fenced = new SortedSet<ushort>();
        foreach (SegmentRecord old in replaced.Where(static it => it.Writer.Value != 0 || it.Readers.Count > 0))
        {
            string why =
                $"{old.Title}, which this program had open, was replaced by "
                + $"{restores.UnderWay}. Restart the program.";
            foreach (ulong user in old.Readers.Append(old.Writer.Value).Except([0UL, restore.Value]))
                users.TryAdd(user, (new SessionId(user), why));
            fenced.UnionWith(old.Held.All().Select(extent => shards.ShardOf(old, extent).Value));
        }
        foreach ((SessionId user, _) in users.Values)
            sessionLifecycle.EndSession(user);
        foreach (ushort index in fenced.Where(index => shards[index].State == ShardState.Served))
            shards.RaiseEpoch(index);
        return users.Count == 0 ? decrees.Done() : new RecoveryResult(decrees.Current, [.. users.Values]);
    }

    private Refusal? FindLoss(SegmentRecord[] made)
    {
        foreach (SegmentRecord segment in made)
        {
            foreach ((long first, long end) in segment.Held.Runs)
            {
                for (long extent = first; extent < end; extent++)
                {
                    ShardId id = shards.ShardOf(segment, extent);
                    if (shards[id.Value].State == ShardState.Lost)
                        return new Refusal(
                            RumError.ShardLost,
                            $"{shards.WhyLost(id, shards[id.Value])} Run the restore again."
                        );
                }
            }
        }
        return null;
    }

    /// <summary>
    /// Programs that knew what is replaced must begin anew: sessions end, and their frames are refused.
    /// </summary>
    private void FenceOffSessions(SessionId except = default)
    {
        sessionLifecycle.EndAll(except);
        restores.RaiseCount();
    }
}
