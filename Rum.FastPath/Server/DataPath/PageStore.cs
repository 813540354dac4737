using Rum.Core;
using Rum.FastPath.Direct;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// Stores a write: <see cref="Admit"/>, <see cref="TakeSlot"/>, <see cref="Commit"/>. Slots are immutable. A write
/// fills a fresh one and swaps it in, so a driver that still sends the old one sends a whole page. Every change of an
/// entry or a table passes here, so that the counts, the snapshot and direct readers follow it.
/// </summary>
internal sealed unsafe class PageStore(
    SlotStore slots,
    SegmentIndex segments,
    PageIndex index,
    DroppedTables dropped,
    PoolCut cut,
    PageTables tables,
    PageWindow? window,
    int firstRecord
)
{
    // A sixteenth of a page.
    private const int UncountedTableBytes = Layout.PageSize / 16;

    private long _sparseTableBytes;
    private int _extentsWithTable;

    /// <summary>Whether the silo's limits allow one more page of a sparse segment in a shard.</summary>
    public Func<ushort, bool> AdmitsSparse { get; init; } = static _ => true;

    /// <summary>Frees slots of kept pages, or by abandoning a snapshot. False: there were none.</summary>
    public Func<bool> TryReclaim { get; init; } = static () => false;

    /// <summary>A planted defect.</summary>
    public bool TrustsTheLastPage { get; init; }

    public long Count { get; private set; }

    public long SparseCount { get; private set; }

    /// <summary>
    /// What sparse segments take, in pages: also their tables, but for what those of closely written memory would take,
    /// which is little and nobody counts elsewhere.
    /// </summary>
    public long SparsePagesTaken =>
        SparseCount + (Math.Max(0, _sparseTableBytes - (SparseCount * UncountedTableBytes)) >> Layout.PageShift);

    /// <summary>
    /// The rule: token = fence, version above the page's and the extent's floor. Ok with an entry: <see cref="Commit"/>
    /// it at once, before any other call. Ok without: the very same version is there. <paramref name="confirmed"/>: see
    /// <see cref="PagePool.Confirm"/>.
    /// </summary>
    public PageStatus Admit(
        ulong segment,
        ulong page,
        PageVersion version,
        ushort shard,
        bool needsSlot,
        out AdmittedWrite admitted,
        out PageVersion current,
        ulong confirmed = 0
    )
    {
        admitted = default;
        current = version;
        ReplicaSegment* owner = segments.Find(segment);
        PageStatus status = SegmentIndex.CheckFence(owner, version.Token, ref current);
        if (status != PageStatus.Ok)
            return status;
        if (confirmed != 0)
            SegmentIndex.Confirm(owner, new PageVersion(version.Token, confirmed));
        return AdmitNewer(owner, page, version, shard, needsSlot, out admitted, out current);
    }

    /// <summary>The part of the rule that also holds for copies from another replica.</summary>
    public PageStatus AdmitNewer(
        ReplicaSegment* owner,
        ulong page,
        PageVersion version,
        ushort shard,
        bool needsSlot,
        out AdmittedWrite admitted,
        out PageVersion current
    )
    {
        admitted = default;
        current = version;
        ExtentRecord* extent = index.FindOrAdd(owner, (uint)(page / Layout.PagesPerExtent), shard, cut.Number);
        if (extent == null)
            return PageStatus.OutOfMemory;
        if (extent->Lost)
            return PageStatus.Lost;
        int number = (int)(page % Layout.PagesPerExtent);
        PageEntry* entry = tables.Find(extent->Table, number);
        PageVersion there = entry == null ? default : entry->Version;
        if (there == version)
            return PageStatus.Ok;
        if (there > version || extent->Floor >= version)
        {
            current = there > extent->Floor ? there : extent->Floor;
            return PageStatus.Superseded;
        }
        if (needsSlot && owner->Sparse && (entry == null || entry->Slot == 0) && !AdmitsSparse(shard))
            return PageStatus.OutOfMemory;
        if (entry == null && (entry = EntryForWrite(owner, extent, number)) == null)
            return PageStatus.OutOfMemory;
        admitted = new AdmittedWrite(owner, extent, number, entry);
        return PageStatus.Ok;
    }

    /// <summary>The entry of a page, made where needed; null when there is no room for it.</summary>
    public PageEntry* EntryForWrite(ReplicaSegment* segment, ExtentRecord* record, int page)
    {
        uint before = record->Table;
        if (before == 0 && _extentsWithTable >= dropped.Room)
            return null;
        long used = tables.Used;
        PageEntry* entry = tables.Make(ref record->Table, page);
        int more = (int)(tables.Used - used);
        record->TableBytes += more;
        if (segment->Sparse)
            _sparseTableBytes += more;
        if (record->Table == before)
            return entry;
        if (before != 0)
        {
            window?.Grow(firstRecord + index.IndexOf(record), record->Table);
            return entry;
        }
        _extentsWithTable++;
        // What is lost is answered by name, by the silo itself.
        if (!record->Lost)
            window?.Publish(
                firstRecord + index.IndexOf(record),
                record->Segment,
                record->Extent,
                record->Shard,
                record->Table
            );
        return entry;
    }

    /// <summary>A slot to fill, or 0 when there is none.</summary>
    public uint TakeSlot()
    {
        uint slot = slots.Take();
        // Where a driver may still hold pointers what falls free is free only after this step; the sender asks again.
        for (int tries = 0; slot == 0 && tries < 8 && TryReclaim(); tries++)
            slot = slots.Take();
        return slot;
    }

    /// <summary>Swaps in a filled slot (0: zeros) as this version.</summary>
    public void Commit(in AdmittedWrite admitted, PageVersion version, uint slot)
    {
        Store(admitted.Segment, admitted.Extent, admitted.Page, admitted.Entry, version, slot);
        PageIndex.RaiseNewest(admitted.Segment, admitted.Extent, version);
    }

    public void Store(
        ReplicaSegment* owner,
        ExtentRecord* extent,
        int page,
        PageEntry* entry,
        PageVersion version,
        uint slot
    )
    {
        cut.Keep(extent);
        uint old = entry->Slot;
        entry->Replace(version, slot);
        if (old != 0 && !cut.IsKept(extent, page, old))
            slots.Return(old);
        int change = (slot != 0 ? 1 : 0) - (old != 0 ? 1 : 0);
        if (change == 0)
            return;
        extent->Stored += change;
        Count += change;
        if (owner->Sparse)
            SparseCount += change;
    }

    /// <summary>
    /// A bit for each of some consecutive pages of an extent, 64 at most, that isn't at this very version.
    /// </summary>
    public ulong FindOthers(ulong segment, ulong page, int count, PageVersion version)
    {
        if (TrustsTheLastPage)
            return 0;
        ExtentRecord* extent = index.Find(segment, (uint)(page / Layout.PagesPerExtent));
        int first = (int)(page % Layout.PagesPerExtent);
        ulong others = 0;
        for (int i = 0; i < count; i++)
        {
            PageEntry* entry = extent == null ? null : tables.Find(extent->Table, first + i);
            if (entry == null || entry->Version != version)
                others |= 1UL << i;
        }
        return others;
    }

    /// <summary>Before <see cref="Store"/> of a slot that another segment holds.</summary>
    public void Share(ExtentRecord* extent, int page, uint slot)
    {
        cut.Keep(extent);
        // An entry and its copy in the cut hold one reference together.
        if (!cut.IsKept(extent, page, slot))
            slots.Share(slot);
    }

    public void DiscardTable(ReplicaSegment* segment, ExtentRecord* record, KeptPages? keep = null)
    {
        if (record->Table == 0)
            return;
        // First of all: from here on its slots may be filled again.
        window?.Withdraw(firstRecord + index.IndexOf(record));
        Count -= record->Stored;
        if (segment->Sparse)
            SparseCount -= record->Stored;
        if (segment->Sparse)
            _sparseTableBytes -= record->TableBytes;
        if (
            !cut.KeepTable(record)
            && keep?.TryAdd(record->Segment, record->Extent, record->Table, record->Stored) != true
        )
            dropped.Add(record->Table);
        record->Stored = record->TableBytes = 0;
        record->Table = 0;
        _extentsWithTable--;
    }

    public void RemoveExtent(ReplicaSegment* segment, int number, KeptPages? keep = null)
    {
        ExtentRecord* record = index.At(number);
        cut.ForgetLoss(record);
        DiscardTable(segment, record, keep);
        cut.OrphanFrozen(record);
        index.Remove(segment, number);
    }
}
