using Rum.Core;
using Rum.FastPath.Direct;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// The pool as it was at one moment, kept for a snapshot while writes go on. The mark itself costs nothing. The first
/// change of an extent after it copies the extent's table (not its pages: slots are immutable), and a slot that only
/// the copy still names is kept until the extent was saved. Writes come first: when no slot is left for them the cut
/// is given up.
/// </summary>
internal sealed unsafe class PoolCut(SlotStore slots, PageIndex extents, PageTables tables, bool keepsNothing)
{
    // So that one call holds up the data for tens of microseconds.
    private const int ReusedMax = 512;

    // A table that is kept though the record of its extent is gone.
    private readonly record struct Orphan(uint Table, ulong Segment, uint Extent, ushort Shard);

    private readonly List<Orphan> _orphans = [];
    private int _frozenCount; // records with a kept table
    private int _thawed; // the record that was looked at last for one
    private bool _failed;

    /// <summary>Of the latest cut; extents that were born in it or are saved say so.</summary>
    public uint Number { get; private set; }

    /// <summary>The name of the cut that is kept, 0 for none.</summary>
    public ulong Name { get; private set; }

    /// <summary>Whether the cut had to be given up: what is read of it is worth nothing. Any thread.</summary>
    public bool Failed => Volatile.Read(ref _failed);

    /// <summary>Whether it has tables, which may keep slots. Any thread.</summary>
    public bool KeepsTables => _frozenCount + _orphans.Count > 0;

    /// <summary>Whether they are being given back. Any thread.</summary>
    public bool IsThawing => KeepsTables && (Name == 0 || Failed);

    /// <summary>
    /// Keeps the pool as it is now, under a name that is not 0, until <see cref="End"/>. Of an earlier cut nothing
    /// is kept any more.
    /// </summary>
    public void Mark(ulong name)
    {
        End();
        // What is left of the one before would be taken for this one's.
        while (ThawOne()) { }
        Number++;
        Name = name;
        Volatile.Write(ref _failed, false);
    }

    /// <summary>Nothing of the cut is kept any more. Its slots fall free with the pool's chores.</summary>
    public void End() => Name = 0;

    /// <summary>
    /// Extents that are not wanted needn't be kept. Goes through some of them from <paramref name="cursor"/> on, which
    /// it moves; false: that was all.
    /// </summary>
    public bool Restrict(ref int cursor, Func<SegmentId, ShardId, bool> wanted)
    {
        int end = Math.Min(extents.End, cursor + PageIndex.ScannedMax);
        for (; cursor < end; cursor++)
        {
            ExtentRecord* extent = extents.At(cursor);
            if (extent->Segment == 0 || wanted(new SegmentId(extent->Segment), new ShardId(extent->Shard)))
                continue;
            extent->SavedCut = Number;
            if (extent->Frozen != 0)
                Thaw(extent);
        }
        if (cursor < extents.End)
            return true;
        for (int i = _orphans.Count - 1; i >= 0; i--)
            if (!wanted(new SegmentId(_orphans[i].Segment), new ShardId(_orphans[i].Shard)))
                ThawOrphan(i);
        return false;
    }

    /// <summary>
    /// The next extent of the cut from <paramref name="cursor"/> on, which it moves: which pages have images, and where
    /// those stand until <see cref="SavedExtent"/> is told of the extent. False: there is none left.
    /// </summary>
    public bool Next(ref int cursor, CutExtent into)
    {
        into.CutNumber = Number;
        int end = Math.Min(extents.End, cursor + PageIndex.ScannedMax);
        for (cursor = Math.Max(cursor, 1); cursor < end; cursor++)
        {
            ExtentRecord* extent = extents.At(cursor);
            if (extent->Segment == 0 || !InCut(extent))
                continue;
            uint table = extent->Frozen != 0 ? extent->Frozen : extent->Table;
            // A table that is kept was there when the cut was made, so it wasn't lost then.
            bool lost = extent->Lost && extent->Frozen == 0;
            if (table == 0 && !lost)
                continue;
            into.Take(cursor++, -1, extent->Segment, extent->Extent, extent->Shard, table, lost, tables, slots);
            return true;
        }
        into.Clear();
        if (cursor < extents.End)
            return true;
        // Last those whose records are gone: while the others were gone through, more may have become so.
        if (_orphans.Count == 0)
            return false;
        Orphan last = _orphans[^1];
        into.Take(0, _orphans.Count - 1, last.Segment, last.Extent, last.Shard, last.Table, lost: false, tables, slots);
        return true;
    }

    /// <summary>
    /// Lets go of the extents that an earlier snapshot has as they are, without a look at their pages. The callback
    /// gets a segment, an extent, and the number of the first cut that had it as it is. Else as <see cref="Restrict"/>.
    /// </summary>
    public bool SkipUnchanged(ref int cursor, Func<ulong, uint, uint, bool> tryReuse)
    {
        for (int end = Math.Min(extents.End, cursor + ReusedMax); cursor < end; cursor++)
        {
            ExtentRecord* extent = extents.At(cursor);
            if (extent->Segment == 0 || extent->Lost || extent->Frozen != 0 || !InCut(extent))
                continue;
            if (tryReuse(extent->Segment, extent->Extent, Math.Max(extent->BornCut, extent->ChangedCut) + 1))
                extent->SavedCut = Number;
        }
        return cursor < extents.End;
    }

    /// <summary>
    /// How many of the next wanted extents have pages; -1 if one has changed since the cut with a number. It moves the
    /// cursor, to 0 after the last extent.
    /// </summary>
    public int CountUnchanged(ref int cursor, uint since)
    {
        int count = 0;
        for (int end = Math.Min(extents.End, cursor + PageIndex.ScannedMax); cursor < end; cursor++)
        {
            ExtentRecord* extent = extents.At(cursor);
            if (extent->Segment == 0 || !InCut(extent))
                continue;
            if (extent->Lost || Math.Max(extent->BornCut, extent->ChangedCut) >= since)
                return -1;
            count += extent->Stored > 0 ? 1 : 0;
        }
        cursor = cursor < extents.End ? cursor : 0;
        return _orphans.Count > 0 ? -1 : count;
    }

    /// <summary>An extent was saved: it needn't be kept any more.</summary>
    public void SavedExtent(CutExtent saved)
    {
        ExtentRecord* extent = extents.At(saved.Record);
        bool same =
            saved.Orphan < 0
            && extent->Segment == saved.Segment
            && extent->Extent == saved.Extent
            && extent->BornCut < Number;
        if (same)
        {
            extent->SavedCut = Number;
            if (extent->Frozen != 0)
                Thaw(extent);
            return;
        }
        // Its record is gone, mostly since a moment ago.
        for (int i = saved.Orphan < 0 ? _orphans.Count - 1 : saved.Orphan; i >= 0; i--)
        {
            if (_orphans[i].Segment != saved.Segment || _orphans[i].Extent != saved.Extent)
                continue;
            ThawOrphan(i);
            return;
        }
    }

    /// <summary>
    /// What was lost is new from now on, or gone. A cut that has yet to say that it was lost isn't kept: it would say
    /// zeros.
    /// </summary>
    public void ForgetLoss(ExtentRecord* extent)
    {
        if (extent->Lost && InCut(extent))
            Volatile.Write(ref _failed, true);
        extent->Lost = false;
    }

    /// <summary>Before an entry of an extent changes.</summary>
    public void Keep(ExtentRecord* extent)
    {
        extent->ChangedCut = Number;
        if (Name == 0 || extent->Frozen != 0 || !InCut(extent) || keepsNothing)
            return;
        uint copy = tables.Copy(extent->Table);
        if (copy == 0)
        {
            Volatile.Write(ref _failed, true);
            return;
        }
        Freeze(extent, copy);
    }

    /// <summary>
    /// Before an extent's table is thrown away: what the cut needs of it stays. True: the table itself is kept.
    /// </summary>
    public bool KeepTable(ExtentRecord* extent)
    {
        extent->ChangedCut = Number;
        if (extent->Frozen != 0)
        {
            int page = 0;
            for (PageEntry* kept; (kept = tables.Next(extent->Frozen, ref page)) != null; page++)
            {
                PageEntry* now = tables.Find(extent->Table, page);
                if (now != null && now->Slot == kept->Slot)
                    now->Disown();
            }
            return false;
        }
        if (Name == 0 || !InCut(extent) || keepsNothing)
            return false;
        Freeze(extent, extent->Table);
        return true;
    }

    public bool IsKept(ExtentRecord* extent, int page, uint slot) =>
        extent->Frozen != 0 && tables.Find(extent->Frozen, page) is var kept && kept != null && kept->Slot == slot;

    /// <summary>Before an extent's record goes: what is kept of it stays.</summary>
    public void OrphanFrozen(ExtentRecord* extent)
    {
        if (extent->Frozen == 0)
            return;
        _orphans.Add(new Orphan(extent->Frozen, extent->Segment, extent->Extent, extent->Shard));
        _frozenCount--;
    }

    /// <summary>Thaws one table that no cut needs any more; false: there is none.</summary>
    public bool ThawOne()
    {
        if (Name != 0 && !_failed)
            return false;
        if (_orphans.Count > 0)
        {
            ThawOrphan(_orphans.Count - 1);
            return true;
        }
        if (_frozenCount == 0)
            return false;
        do _thawed = _thawed + 1 < extents.End ? _thawed + 1 : 1;
        while (extents.At(_thawed)->Frozen == 0);
        Thaw(extents.At(_thawed));
        return true;
    }

    /// <summary>Writes come before the snapshot: its slots are given back. False: it had none.</summary>
    public bool GiveUp()
    {
        if (!KeepsTables)
            return false;
        Volatile.Write(ref _failed, true);
        return ThawOne();
    }

    private bool InCut(ExtentRecord* extent) =>
        Name != 0 && !_failed && extent->SavedCut != Number && extent->BornCut < Number;

    private void Freeze(ExtentRecord* extent, uint table)
    {
        extent->Frozen = table;
        _frozenCount++;
    }

    /// <summary>Gives back a kept table and the slots that it alone names.</summary>
    private void Thaw(ExtentRecord* extent)
    {
        EndFrozen(extent->Frozen, extent->Table);
        extent->Frozen = 0;
        _frozenCount--;
    }

    private void ThawOrphan(int index)
    {
        EndFrozen(_orphans[index].Table, 0);
        _orphans[index] = _orphans[^1];
        _orphans.RemoveAt(_orphans.Count - 1);
    }

    private void EndFrozen(uint frozen, uint now)
    {
        int page = 0;
        for (PageEntry* kept; (kept = tables.Next(frozen, ref page)) != null; page++)
        {
            PageEntry* there = tables.Find(now, page);
            if (kept->Slot != 0 && (there == null || there->Slot != kept->Slot))
                slots.Return(kept->Slot);
        }
        tables.End(frozen);
    }
}
