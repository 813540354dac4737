using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Segments are created, opened, resized and freed.</summary>
internal sealed class SegmentLifecycle(
    DecreeCounter decrees,
    SegmentTable segments,
    SessionTable sessions,
    GrantTable grants,
    DropQueues drops,
    ShardTable shards,
    Ledger ledger,
    AllocationMoves moves,
    SegmentPlacement placement,
    TenantQuotas quotas,
    RestoreState restores,
    RecoveryTable recoveries,
    SiloLifecycle siloLifecycle
)
{
    public Result Execute(Allocate allocate)
    {
        allocate = placement.WithCopiesOfMap(allocate);
        if (
            (
                placement.CheckAllocate(allocate)
                ?? CheckKey(allocate.Key, KeyOwner.Of(allocate.Session.Value), allocate.Tag)
                ?? quotas.Check(allocate)
            ) is
            { } wrong
        )
            return decrees.Refuse(wrong);
        return Create(
            allocate,
            allocate.Key == UInt128.Zero ? allocate.Session : default,
            placement.OwnerFor(allocate.Session)
        );
    }

    public Result Execute(Open open)
    {
        SessionId session = open.Session;
        KeyOwner asker = KeyOwner.Of(session.Value);
        SegmentRecord? own = segments.Names.Find(open.Key, asker);
        (Grant Grant, SegmentRecord? Segment)? granted = own is null ? grants.Resolve(open.Key, asker) : null;
        if (granted?.Grant is { } grant && CheckGranted(grant, open) is { } refusal)
            return decrees.Refuse(refusal);
        if ((own ?? granted?.Segment) is not { } segment)
            return decrees.Refuse(restores.Missing(open.Key, asker, open.Tag));
        if (granted is null && !asker.MayUse(segment.Id))
            return decrees.Refuse(OfAnother(open.Key, open.Tag));
        if (segments.IsBlocked(segment))
            return decrees.Refuse(
                RumError.Pending,
                $"{ReleasedWording.WaitPrefix}{segment.TitleFor(session)} is only partly loaded"
            );
        if (granted is not null)
        {
            grants.Lend(segment, session);
            sessions[session.Value].Segments.Add(segment.Id.Value);
            // The reader knows it by the grant's address, and may have a segment with the owner's key.
            return Opened(segment, token: 0) with { Key = open.Key };
        }
        if (open.Mode == OpenMode.Write && segment.IsPublished)
            return decrees.Refuse(
                RumError.ReadOnly,
                $"{open.Tag?.Title ?? segment.TitleFor(session)} is a published version, which cannot be written. "
                    + "Open it read-only, or publish a new version."
            );
        bool mayWrite = !segment.IsPublished && (segment.Writer.Value == 0 || segment.Writer == session);
        bool write = open.Mode == OpenMode.Write || (open.Mode == OpenMode.WriteElseRead && mayWrite);
        if (write && segment.Writer.Value != 0 && segment.Writer != session)
            return decrees.Refuse(RumError.SegmentBusy, Busy(segment, open));

        if (open.Tag is { Name.Length: > 0 } tag)
            segments.CompleteTag(segment, tag);
        if (write)
        {
            if (segment.Writer != session)
                segments.GrantWrite(segment, session);
            segment.UnchangedSince = 0;
            segment.Readers.Remove(session.Value);
        }
        else if (segment.Writer != session)
            segment.Readers.Add(session.Value);
        sessions[session.Value].Segments.Add(segment.Id.Value);
        return Opened(segment, write ? segment.Token : 0);
    }

    public Result Execute(Close close)
    {
        sessions[close.Session.Value].Revoked.Remove(close.Segment.Value);
        if (!segments.TryGetValue(close.Segment.Value, out SegmentRecord? segment) || IsHidden(segment, close.Session))
            return decrees.Done();
        if (segment.IsAnonymous)
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"{close.Segment} is anonymous and cannot be closed. Free it instead."
            );
        if (segment.IsBeingRestored)
            return decrees.Refuse(restores.Missing(segment.Key, segment.Name.Tenant));
        Release(segment, close.Session);
        sessions[close.Session.Value].Segments.Remove(segment.Id.Value);
        return decrees.Done();
    }

    public Result Execute(Resize resize)
    {
        if (CheckWriter(resize.Session, resize.Segment, out SegmentRecord? segment) is { } notWriter)
            return decrees.Refuse(notWriter);
        if (CouncilLimits.CheckSize(resize.Size) is { } wrong)
            return decrees.Refuse(wrong);
        long oldPages = Layout.PagesFor(segment.Size),
            newPages = Layout.PagesFor(resize.Size);
        if (newPages > oldPages)
        {
            // The extent that it ends in may have been given back, and is charged again with all its pages.
            long first = Layout.ExtentOfPage(oldPages),
                firstPage = segment.Held.Contains(first) ? oldPages : first * Layout.PagesPerExtent;
            if (drops.IsDropping(segment.Id, firstPage, newPages))
                return decrees.Refuse(RumError.Pending, Dropping(segment.Id));
            List<(long, long)> ranges = [(first, Layout.ExtentsFor(resize.Size))];
            if ((quotas.Check(resize) ?? moves.Plan(segment, ranges, resize.Size)) is { } refusal)
                return decrees.Refuse(refusal);
            ledger.Charge(segment, ranges, resize.Size);
        }
        else if (newPages < oldPages)
        {
            ledger.Uncharge(
                segment,
                segment.Held.Within(Layout.ExtentOfPage(newPages), Layout.ExtentsFor(segment.Size), present: true),
                resize.Size
            );
        }
        segment.Size = resize.Size;
        quotas.Book(segment);
        segments.MarkChanged(segment);
        return Opened(segment, segment.Token);
    }

    public Result Execute(ChargeExtents charge)
    {
        if (CheckWriter(charge.Session, charge.Segment, out SegmentRecord? segment) is { } notWriter)
            return decrees.Refuse(notWriter);
        long first = charge.FirstExtent,
            extents = Layout.ExtentsFor(segment.Size);
        if (first < 0 || charge.Count <= 0 || first >= extents || charge.Count > extents - first)
        {
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"extents {first} to {first + charge.Count - 1} are not all in {segment.Id}, which has {extents}."
            );
        }
        long end = first + charge.Count;
        segments.MarkChanged(segment);
        if (!charge.Charged)
        {
            ledger.Uncharge(segment, segment.Held.Within(first, end, present: true), size: 0);
            quotas.Book(segment);
            return decrees.Done();
        }
        List<(long First, long End)> missing = segment.Held.Within(first, end, present: false);
        foreach ((long from, long to) in missing)
        {
            const int Shift = Layout.ExtentShift - Layout.PageShift;
            if (drops.IsDropping(segment.Id, from << Shift, to << Shift))
                return decrees.Refuse(RumError.Pending, Dropping(segment.Id));
        }
        if ((quotas.Check(charge) ?? moves.Plan(segment, missing, segment.Size)) is { } refusal)
            return decrees.Refuse(refusal);
        ledger.Charge(segment, missing, segment.Size);
        quotas.Book(segment);
        return decrees.Done();
    }

    public Result Execute(Free free)
    {
        KeyOwner asker = KeyOwner.Of(free.Session.Value);
        SegmentRecord? segment;
        if (free.Segment.Value != 0)
        {
            if (
                !segments.TryGetValue(free.Segment.Value, out segment)
                || (segment.IsAnonymous && segment.Owner != free.Session)
                || IsHidden(segment, free.Session)
            )
            {
                return decrees.Refuse(RumError.NotFound, $"{free.Segment} does not exist or is not this session's.");
            }
        }
        else if (free.Key == UInt128.Zero || (segment = segments.Names.Find(free.Key, asker)) is null)
        {
            return decrees.Refuse(
                grants.Resolve(free.Key, asker)?.Segment is null ? restores.Missing(free.Key, asker) : OnlyToRead
            );
        }
        if (segment.Grantees.Contains(free.Session))
            return decrees.Refuse(OnlyToRead);
        if (segment.IsBeingRestored)
            return decrees.Refuse(restores.Missing(segment.Key, segment.Name.Tenant));
        if (!asker.MayUse(segment.Id))
            return decrees.Refuse(OfAnother(segment.Key));
        if (segment.Writer.Value != 0 && segment.Writer != free.Session)
            return decrees.Refuse(RumError.SegmentBusy, Busy(segment, free));

        if (segment.IsSuperseded)
            return decrees.Refuse(
                RumError.SegmentBusy,
                $"{segment.Id} is a superseded version, and is freed when its last reader has closed it."
            );
        if (segment.IsPublished)
        {
            // A client that frees by number unmaps the segment.
            if (free.Segment.Value != 0 && segment.Readers.Remove(free.Session.Value))
                sessions[free.Session.Value].Segments.Remove(segment.Id.Value);
            Supersede(segment);
            return decrees.Done();
        }

        TakeFromGrantees(segment);
        foreach (ulong reader in segment.Readers)
            sessions[reader].Segments.Remove(segment.Id.Value);
        if (free.Session.Value != 0)
            sessions[free.Session.Value].Segments.Remove(segment.Id.Value);
        Destroy(segment);
        return decrees.Done();
    }

    public Result Create(Allocate allocate, SessionId owner, KeyOwner tenant)
    {
        SegmentRecord segment = placement.NewSegment(allocate, owner, tenant);
        List<(long, long)> ranges = [(0, Layout.ExtentsFor(allocate.Size))];
        Refusal? refusal =
            allocate.Silos.Count > 0
                ? placement.PlacePinned(segment, allocate, ranges)
                : placement.PlaceSpread(segment, allocate, ranges);
        if (refusal is { } why)
            return decrees.Refuse(why);

        ledger.Charge(segment, ranges, allocate.Size);
        (segment.Size, segment.Tag) = (allocate.Size, allocate.Tag);
        segments.GrantWrite(segment, allocate.Session);
        segments.Add(segment);
        quotas.Book(segment);
        if (segment.IsNamed)
            restores.Forget(segment.Name);
        sessions[allocate.Session.Value].Segments.Add(segment.Id.Value);
        return Opened(segment, segment.Token);
    }

    /// <summary>
    /// Forgets a segment; every silo that may know of it is told to. The caller takes it out of its sessions.
    /// </summary>
    public void Destroy(SegmentRecord segment)
    {
        // A reader's session goes on to get new views, and a recovery loads pages into silos that are no replicas yet.
        bool everywhere = segment.Readers.Count > 0 || recoveries.Job?.Entries.ContainsKey(segment.Id.Value) == true;
        ledger.UnchargeAll(segment, everywhere);
        segments.Remove(segment);
        grants.Forget(segment);
        quotas.Book(segment, freed: true);
        siloLifecycle.LeaveWhenDrained();
    }

    /// <summary>Takes the name from a segment that has no writer. Its readers keep it.</summary>
    public void Supersede(SegmentRecord segment)
    {
        if (segment.Readers.Count == 0)
            Destroy(segment);
        else
            segments.Supersede(segment);
    }

    /// <summary>A session no longer has a segment open. The caller takes the segment out of the session.</summary>
    public void Release(SegmentRecord segment, SessionId session)
    {
        SegmentTable.Release(segment, session);
        if (segment is { IsSuperseded: true, Readers.Count: 0 })
            Destroy(segment);
    }

    /// <summary>Takes a segment from a session that has it open; see <see cref="RevokedAnswer"/>.</summary>
    public void Take(SegmentRecord segment, SessionId holder)
    {
        SessionRecord session = sessions[holder.Value];
        session.Segments.Remove(segment.Id.Value);
        session.Revoked[segment.Id.Value] = decrees.Current;
        shards.RaiseEpochs([segment]);
        decrees.ViewChanged();
        Release(segment, holder);
    }

    public void TakeFromGrantees(SegmentRecord segment) =>
        Array.ForEach([.. segment.Grantees], reader => Take(segment, reader));

    public static Refusal OnlyToRead =>
        new(RumError.Forbidden, "it is granted only for reading. Copy its bytes to change them, or ask its owner.");

    public static Refusal Exists(SegmentRecord existing, SegmentTag? asked) =>
        new(
            RumError.AlreadyExists,
            (asked?.Title ?? $"a segment with key {new SegmentKey(existing.Key)}")
                + $" exists ({ByteText.Format(existing.Size)}); open it, or free it first."
        );

    /// <summary>Whether a new segment may have a key.</summary>
    public Refusal? CheckKey(UInt128 key, KeyOwner asker, SegmentTag? tag)
    {
        if (segments.Names.Find(key, asker) is { } existing)
            return asker.MayUse(existing.Id) ? Exists(existing, tag) : OfAnother(key, tag);
        return restores.IsBeingRestored(key, asker) || segments.Names.IsAmbiguous(key, asker)
            ? restores.Missing(key, asker, tag)
            : null;
    }

    public Refusal? CheckWriter(SessionId session, SegmentId id, out SegmentRecord segment)
    {
        if (!segments.TryGetValue(id.Value, out segment!))
            return new Refusal(RumError.NotFound, $"{id} does not exist; it was freed.");
        if (segment.Writer == session)
            return null;
        return segment.IsAnonymous
            ? new Refusal(RumError.NotFound, $"{id} does not exist or is not this session's.")
            : new Refusal(
                RumError.ReadOnly,
                $"{segment.TitleFor(session)} is not open for writing by this session; open it for writing first."
            );
    }

    public SegmentResult Opened(SegmentRecord segment, ulong token) =>
        new(
            RumError.None,
            "",
            decrees.Current,
            segment.Id,
            segment.Key,
            segment.Size,
            token,
            segment.FirstShard,
            segment.Flags & ~SegmentFlags.FollowsCluster
        );

    // A tenant that guesses a number learns nothing, except of the names that RUM 0.1 stored for another tenant.
    private static bool IsHidden(SegmentRecord segment, SessionId asker) =>
        !KeyOwner.Of(asker.Value).MayUse(segment.Id)
        && !segment.Readers.Contains(asker.Value)
        && (segment.Name.Tenant.IsTenant || KeyOwner.OfSegment(segment.Id) == KeyOwner.Operators);

    private Refusal? CheckGranted(Grant grant, Open open) =>
        !grant.IsActive
            ? new Refusal(
                RumError.Forbidden,
                $"the grant of '{UserText.Printable(grant.Address)}' was revoked. Ask its owner to grant it again."
            )
        : open.Mode == OpenMode.Write ? OnlyToRead
        // Nothing else could make such a program let go of it.
        : !SessionNonce.IsRevocable(sessions[open.Session.Value].Nonce)
            ? new Refusal(RumError.Incompatible, "reading granted data needs the library of RUM 0.5. Upgrade it.")
        : null;

    public static Refusal OfAnother(UInt128 key, SegmentTag? asked = null) =>
        new(
            RumError.Forbidden,
            $"{asked?.Title ?? $"the segment with key {new SegmentKey(key)}"} is another tenant's. "
                + "Segments that were created before the upgrade to RUM 0.2 share one namespace; use another name."
        );

    private string Busy(SegmentRecord segment, Command command) =>
        $"{command.Tag?.Title ?? segment.TitleFor(command.Speaker)} is open for writing by "
        + $"{sessions[segment.Writer.Value].TitleFor(command.Speaker)}; wait until it is closed, or open it read-only.";

    private static string Dropping(SegmentId id) =>
        $"the silos are still freeing the released pages of {id}; try again.";
}
