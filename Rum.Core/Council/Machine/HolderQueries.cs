namespace Rum.Core.Council.Machine;

/// <summary>
/// Who has what a command needs. Only questions: who of them is silent, and what becomes of that, is the leader's to
/// say.
/// </summary>
internal sealed class HolderQueries(
    DecreeCounter decrees,
    SiloTable silos,
    SegmentTable segments,
    SessionTable sessions,
    ShardTable shards,
    Ledger ledger,
    AllocationMoves moves,
    SegmentPlacement placement,
    TenantQuotas quotas
)
{
    /// <summary>
    /// The sessions for which a command is refused, or gives less than it could: who writes its segment, who reads one
    /// that is to be freed, and everybody for a restore.
    /// </summary>
    public IReadOnlyList<SessionId> HoldersAgainst(Command command)
    {
        if (command is BeginRestore { GiveUp: false })
            return [.. sessions.Ids];
        KeyOwner asker = KeyOwner.Of(command.Speaker.Value);
        SegmentRecord? segment = command switch
        {
            Open { Mode: not OpenMode.Read } open => segments.Names.Find(open.Key, asker),
            Free free => Find(free),
            BeginDraft begin => segments.Names.Find(begin.Key, asker),
            _ => null,
        };
        // A command that will be refused as Forbidden must not end, or learn about, another tenant's sessions.
        if (segment is not { IsNamed: true, IsPublished: false } || !asker.MayUse(segment.Id))
            return [];
        IEnumerable<SessionId> readers =
            command is Free ? segment.Readers.Select(static reader => new SessionId(reader)) : [];
        return [.. readers.Append(segment.Writer).Where(holder => holder.Value != 0 && holder != command.Speaker)];
    }

    /// <summary>
    /// The refusal of a command that must not be proposed; null: it may be. Who has a segment open keeps it: as one
    /// that somebody writes, one that others read isn't freed. Whoever leads asks this, and not
    /// the machine when it applies a decree: logs hold frees that were decided without it.
    /// </summary>
    public Result? Objection(Command command)
    {
        if (command is not Free free || HoldersAgainst(command) is not [var holder, ..])
            return null;
        return decrees.Refuse(
            RumError.SegmentBusy,
            $"{Find(free)!.TitleFor(free.Session)} is open in {sessions[holder.Value].TitleFor(free.Session)}; "
                + $"free it after that session has closed it. Nothing was changed."
        );
    }

    /// <summary>
    /// How many of these sessions, from the front, have to end so that there is room for a command that was refused for
    /// want of it. 0: it would be refused all the same.
    /// </summary>
    public int EndsForRoom(Command command, IReadOnlyList<SessionId> candidates)
    {
        if (!Fits(command, candidates, candidates.Count))
            return 0;
        int few = 0,
            enough = candidates.Count;
        while (enough - few > 1)
        {
            int middle = (few + enough) / 2;
            if (Fits(command, candidates, middle))
                enough = middle;
            else
                few = middle;
        }
        return enough;
    }

    /// <summary>
    /// The first of these sessions that has memory on a silo where a shard finds no room for a copy that belongs there;
    /// 0 for none.
    /// </summary>
    public SessionId EndForCopies(IReadOnlyList<SessionId> candidates)
    {
        var full = new HashSet<ushort>();
        foreach (int i in shards.Waiting)
        {
            ShardRecord shard = shards[i];
            if (shard.State != ShardState.Served || shard.Held == 0)
                continue;
            SiloSet target = shards.TargetOf(i);
            for (int t = 0; t < target.Count; t++)
            {
                SiloRecord silo = silos[target[t].Value];
                if (
                    silo.Takes
                    && shard.Bytes > silo.Free + silo.ToDrop
                    && !Array.Exists(shard.Replicas, replica => replica.Incarnation == silo.Member.Incarnation)
                )
                    full.Add(silo.Member.Id.Value);
            }
        }
        if (full.Count == 0)
            return default;
        HashSet<SegmentRecord> freed = [.. sessions.FreedBy(candidates)];
        return candidates.FirstOrDefault(session =>
            sessions
                .KeptBy(session)
                .Where(freed.Contains)
                .Any(segment => ledger.ChargedOf(segment).Any(held => held.Value > 0 && full.Contains(held.Key)))
        );
    }

    /// <summary>What there is to give back of a session's anonymous memory.</summary>
    public long AnonymousOf(SessionId session) =>
        sessions.OwnedBy(session).Sum(static segment => SegmentTable.Info(segment).Charged);

    private SegmentRecord? Find(Free free) =>
        free.Segment.Value == 0
            ? segments.Names.Find(free.Key, KeyOwner.Of(free.Session.Value))
            : segments.GetValueOrDefault(free.Segment.Value);

    private bool Fits(Command command, IReadOnlyList<SessionId> without, int count)
    {
        if (quotas.Check(command, quotas.SpareOf(TenantQuotas.PayerOf(command), without.Take(count))) is not null)
            return false;
        if (command is OpenSession)
            return true;
        var spare = new Dictionary<ushort, long>();
        foreach (SegmentRecord segment in sessions.FreedBy(without.Take(count)))
        foreach ((ushort silo, long bytes) in ledger.ChargedOf(segment))
            spare[silo] = spare.GetValueOrDefault(silo) + bytes;
        Refusal? refusal = command switch
        {
            Allocate allocate => placement.PlanOf(
                allocate,
                allocate.Key == UInt128.Zero ? allocate.Session : default,
                KeyOwner.Of(allocate.Session.Value),
                spare
            ),
            RestoreSegment restore => placement.PlanOf(restore.Segment, restore.Segment.Session, restore.Owner, spare),
            BeginClone begin when segments.TryGetValue(begin.Source.Value, out SegmentRecord? source) => moves.Plan(
                placement.NewClone(source, begin.Session),
                [(0, Layout.ExtentsFor(source.Size))],
                source.Size,
                spare
            ),
            Resize resize when segments.TryGetValue(resize.Segment.Value, out SegmentRecord? segment) => moves.Plan(
                segment,
                [(Layout.ExtentOfPage(Layout.PagesFor(segment.Size)), Layout.ExtentsFor(resize.Size))],
                resize.Size,
                spare
            ),
            ChargeExtents charge when segments.TryGetValue(charge.Segment.Value, out SegmentRecord? segment) =>
                moves.Plan(
                    segment,
                    segment.Held.Within(charge.FirstExtent, charge.FirstExtent + charge.Count, present: false),
                    segment.Size,
                    spare
                ),
            _ => new Refusal(RumError.OutOfMemory, ""),
        };
        return refusal is null or { Error: RumError.Pending };
    }
}
