using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>Trims, and reads and writes that do not come as requests.</content>
internal sealed unsafe partial class PagePool
{
    /// <summary>
    /// Reads a page: its image (null: zeros) and version. The image is valid until the next call that changes the pool.
    /// Gone for freed segments; a page never written is Ok with version (0, 0).
    /// </summary>
    public PageStatus Read(SegmentId segment, long page, out byte* image, out PageVersion version)
    {
        image = null;
        version = default;
        PageStatus status = _index.Locate(segment.Value, (ulong)page, out uint table);
        PageEntry* entry = _index.FindEntry(table, (ulong)page);
        if (entry == null)
            return status;
        version = entry->Version;
        if (entry->Slot != 0)
            image = _slots.Address(entry->Slot);
        return PageStatus.Ok;
    }

    /// <summary>
    /// Writes a page (null image: zeros) if it may: Ok when applied or when this very version is there already.
    /// <paramref name="current"/> is the version that is there afterwards, or the fence in its token for Fenced.
    /// </summary>
    public PageStatus Write(SegmentId segment, long page, PageVersion version, byte* image, out PageVersion current)
    {
        PageStatus status = _store.Admit(
            segment.Value,
            (ulong)page,
            version,
            0,
            image != null,
            out AdmittedWrite admitted,
            out current
        );
        if (status != PageStatus.Ok || admitted.Entry == null)
            return status;
        uint slot = 0;
        if (image != null)
        {
            slot = _store.TakeSlot();
            if (slot == 0)
                return PageStatus.OutOfMemory;
            Buffer.MemoryCopy(image, _slots.Address(slot), Layout.PageSize, Layout.PageSize);
        }
        _store.Commit(admitted, version, slot);
        return PageStatus.Ok;
    }

    /// <summary>
    /// Drops consecutive pages of one extent: those not newer than <paramref name="version"/> read as zeros from then
    /// on. Repeating it changes nothing.
    /// </summary>
    /// <param name="segment">The segment.</param>
    /// <param name="page">The first page.</param>
    /// <param name="count">How many.</param>
    /// <param name="version">The trim's version.</param>
    /// <param name="current">The fence in its token for Fenced.</param>
    /// <param name="shard">The extent's shard.</param>
    /// <param name="always">
    /// The version is kept for pages too of which nothing is stored here: another replica may still send an older image
    /// to this one, which is learning.
    /// </param>
    public PageStatus Trim(
        SegmentId segment,
        long page,
        int count,
        PageVersion version,
        out PageVersion current,
        ushort shard = 0,
        bool always = false
    )
    {
        current = version;
        ReplicaSegment* owner = _segments.Find(segment.Value);
        PageStatus status = SegmentIndex.CheckFence(owner, version.Token, ref current);
        if (status != PageStatus.Ok)
            return status;
        uint number = (uint)((ulong)page / Layout.PagesPerExtent);
        ExtentRecord* extent = always
            ? _index.FindOrAdd(owner, number, shard, _cut.Number)
            : _index.Find(segment.Value, number);
        if (always && extent == null)
            return PageStatus.OutOfMemory;
        if (extent != null && extent->Lost)
            return PageStatus.Lost;
        // Nothing stored: nothing that an older duplicate could bring back, since the writer waited for its writes
        // before it trimmed.
        if (extent == null || (!always && extent->Table == 0))
            return PageStatus.Ok;
        if (always && extent->Floor >= version)
            return PageStatus.Ok;
        int first = (int)(page % Layout.PagesPerExtent),
            end = first + count;
        if (_forgetsTrims)
        {
            for (PageEntry* entry; (entry = _tables.Next(extent->Table, ref first, end)) != null; first++)
                _store.Store(owner, extent, first, entry, default, 0);
            return PageStatus.Ok;
        }
        if (count == Layout.PagesPerExtent && extent->Newest < version)
        {
            PageIndex.RaiseFloor(extent, version);
            _store.DiscardTable(owner, extent);
        }
        else
        {
            for (; first < end; first++)
            {
                PageEntry* entry = always
                    ? _store.EntryForWrite(owner, extent, first)
                    : _tables.Next(extent->Table, ref first, end);
                if (entry == null && always)
                    return PageStatus.OutOfMemory;
                if (entry == null)
                    break;
                if ((entry->Token == 0 && !always) || entry->Version >= version)
                    continue;
                _store.Store(owner, extent, first, entry, version, 0);
            }
        }
        PageIndex.RaiseNewest(owner, extent, version);
        return PageStatus.Ok;
    }

    /// <summary>
    /// What was in an extent is lost: a restore had no whole copy of it. It answers Lost until its pages are dropped
    /// with the segment. <paramref name="current"/> as in <see cref="Trim"/>.
    /// </summary>
    public PageStatus Lose(SegmentId segment, long page, PageVersion version, ushort shard, out PageVersion current)
    {
        current = version;
        ReplicaSegment* owner = _segments.Find(segment.Value);
        PageStatus status = SegmentIndex.CheckFence(owner, version.Token, ref current);
        if (status != PageStatus.Ok)
            return status;
        ExtentRecord* extent = _index.FindOrAdd(owner, (uint)((ulong)page / Layout.PagesPerExtent), shard, _cut.Number);
        if (extent == null)
            return PageStatus.OutOfMemory;
        extent->Lost = true;
        PageIndex.RaiseFloor(extent, version);
        _store.DiscardTable(owner, extent);
        PageIndex.RaiseNewest(owner, extent, version);
        return PageStatus.Ok;
    }
}
