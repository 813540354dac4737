using Rum.Core;
using Rum.FastPath.Direct;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// Every change of a page's entry or an extent's table, so that the counts, the cut and what clients see of the pool
/// follow it.
/// </summary>
internal sealed unsafe class StoredPages(
    SlotStore slots,
    ExtentIndex extents,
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

    public long Count { get; private set; }

    public long SparseCount { get; private set; }

    /// <summary>
    /// What sparse segments take, in pages: also their tables, but for what those of closely written memory would take,
    /// which is little and nobody counts elsewhere.
    /// </summary>
    public long SparsePagesTaken =>
        SparseCount + (Math.Max(0, _sparseTableBytes - (SparseCount * UncountedTableBytes)) >> Layout.PageShift);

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
            window?.Grow(firstRecord + extents.IndexOf(record), record->Table);
            return entry;
        }
        _extentsWithTable++;
        // What is lost is answered by name, by the silo itself.
        if (!record->Lost)
            window?.Publish(
                firstRecord + extents.IndexOf(record),
                record->Segment,
                record->Extent,
                record->Shard,
                record->Table
            );
        return entry;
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

    /// <summary>Before <see cref="Store"/> of a slot that another segment holds.</summary>
    public void Share(ExtentRecord* extent, int page, uint slot)
    {
        cut.Keep(extent);
        // An entry and its copy in the cut hold one reference together.
        if (!cut.IsKept(extent, page, slot))
            slots.Share(slot);
    }

    public void DiscardTable(ReplicaSegment* segment, ExtentRecord* record)
    {
        if (record->Table == 0)
            return;
        // First of all: from here on its slots may be filled again.
        window?.Withdraw(firstRecord + extents.IndexOf(record));
        Count -= record->Stored;
        if (segment->Sparse)
            SparseCount -= record->Stored;
        if (segment->Sparse)
            _sparseTableBytes -= record->TableBytes;
        record->Stored = record->TableBytes = 0;
        if (!cut.KeepTable(record))
            dropped.Add(record->Table);
        record->Table = 0;
        _extentsWithTable--;
    }

    public void RemoveExtent(ReplicaSegment* segment, int index)
    {
        ExtentRecord* record = extents.At(index);
        cut.ForgetLoss(record);
        DiscardTable(segment, record);
        cut.OrphanFrozen(record);
        extents.Remove(segment, index);
    }
}
