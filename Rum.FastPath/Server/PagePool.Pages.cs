using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <content>Pages: reading, the rule for writes, trimming.</content>
public sealed unsafe partial class PagePool
{
    /// <summary>
    /// Reads a page: its image (null: zeros) and version. The image is valid until the next call that changes the pool.
    /// Gone for freed segments; a page never written is Ok with version (0, 0).
    /// </summary>
    public PageStatus Read(SegmentId segment, long page, out byte* image, out PageVersion version)
    {
        image = null;
        version = default;
        PageStatus status = Locate(segment.Value, (ulong)page, out ExtentPages pages);
        PageEntry* entry = pages.Find(0);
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
        PageStatus status = Admit(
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
            slot = TakeSlot();
            if (slot == 0)
                return PageStatus.OutOfMemory;
            Buffer.MemoryCopy(image, _slots.Address(slot), Layout.PageSize, Layout.PageSize);
        }
        Commit(admitted, version, slot);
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
            ? _extents.FindOrAdd(owner, number, shard, _cut.Number)
            : _extents.Find(segment.Value, number);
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
                _pages.Store(owner, extent, first, entry, default, 0);
            return PageStatus.Ok;
        }
        if (count == Layout.PagesPerExtent && extent->Newest < version)
        {
            ExtentIndex.RaiseFloor(extent, version);
            _pages.DiscardTable(owner, extent);
        }
        else
        {
            for (; first < end; first++)
            {
                PageEntry* entry = always
                    ? _pages.EntryForWrite(owner, extent, first)
                    : _tables.Next(extent->Table, ref first, end);
                if (entry == null && always)
                    return PageStatus.OutOfMemory;
                if (entry == null)
                    break;
                if ((entry->Token == 0 && !always) || entry->Version >= version)
                    continue;
                _pages.Store(owner, extent, first, entry, version, 0);
            }
        }
        ExtentIndex.RaiseNewest(owner, extent, version);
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
        ExtentRecord* extent = _extents.FindOrAdd(
            owner,
            (uint)((ulong)page / Layout.PagesPerExtent),
            shard,
            _cut.Number
        );
        if (extent == null)
            return PageStatus.OutOfMemory;
        extent->Lost = true;
        ExtentIndex.RaiseFloor(extent, version);
        _pages.DiscardTable(owner, extent);
        ExtentIndex.RaiseNewest(owner, extent, version);
        return PageStatus.Ok;
    }

    /// <summary>A place that a write was admitted to.</summary>
    internal readonly struct AdmittedWrite(ReplicaSegment* segment, ExtentRecord* extent, int page, PageEntry* entry)
    {
        public readonly int Page = page;
        public readonly ReplicaSegment* Segment = segment;
        public readonly ExtentRecord* Extent = extent;
        public readonly PageEntry* Entry = entry;
    }

    /// <summary>
    /// The entries of the pages from one on to the end of its extent; none when nothing was ever written there.
    /// </summary>
    internal PageStatus Locate(ulong segment, ulong page, out ExtentPages pages)
    {
        ExtentRecord* extent = _extents.Find(segment, (uint)(page / Layout.PagesPerExtent));
        if (extent != null && extent->Table != 0 && !extent->Lost)
        {
            pages = new ExtentPages(_tables, extent->Table, (int)(page % Layout.PagesPerExtent));
            return PageStatus.Ok;
        }
        pages = default;
        if (extent != null && extent->Lost)
            return PageStatus.Lost;
        ReplicaSegment* record = _segments.Find(segment);
        return record != null && record->State == SegmentState.Gone ? PageStatus.Gone : PageStatus.Ok;
    }

    /// <summary>
    /// The rule: token = fence, version above the page's and the extent's floor. Ok with an entry: <see cref="Commit"/>
    /// it at once, before any other call. Ok without: the very same version is there. <paramref name="confirmed"/>: see
    /// <see cref="Confirm(SegmentId, PageVersion)"/>.
    /// </summary>
    internal PageStatus Admit(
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
        ReplicaSegment* owner = _segments.Find(segment);
        PageStatus status = SegmentIndex.CheckFence(owner, version.Token, ref current);
        if (status != PageStatus.Ok)
            return status;
        if (confirmed != 0)
            SegmentIndex.Confirm(owner, new PageVersion(version.Token, confirmed));
        return AdmitNewer(owner, page, version, shard, needsSlot, out admitted, out current);
    }

    private PageStatus AdmitNewer(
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
        ExtentRecord* extent = _extents.FindOrAdd(owner, (uint)(page / Layout.PagesPerExtent), shard, _cut.Number);
        if (extent == null)
            return PageStatus.OutOfMemory;
        if (extent->Lost)
            return PageStatus.Lost;
        int number = (int)(page % Layout.PagesPerExtent);
        PageEntry* entry = _tables.Find(extent->Table, number);
        PageVersion there = entry == null ? default : entry->Version;
        if (there == version)
            return PageStatus.Ok;
        if (there > version || extent->Floor >= version)
        {
            current = there > extent->Floor ? there : extent->Floor;
            return PageStatus.Superseded;
        }
        if (needsSlot && owner->Sparse && (entry == null || entry->Slot == 0) && !AdmitsSparse())
            return PageStatus.OutOfMemory;
        if (entry == null && (entry = _pages.EntryForWrite(owner, extent, number)) == null)
            return PageStatus.OutOfMemory;
        admitted = new AdmittedWrite(owner, extent, number, entry);
        return PageStatus.Ok;
    }

    /// <summary>
    /// A bit for each of some consecutive pages of an extent, 64 at most, that isn't at this very version.
    /// </summary>
    internal ulong FindOthers(ulong segment, ulong page, int count, PageVersion version)
    {
        if (_trustsTheLast)
            return 0;
        ExtentRecord* extent = _extents.Find(segment, (uint)(page / Layout.PagesPerExtent));
        int first = (int)(page % Layout.PagesPerExtent);
        ulong others = 0;
        for (int i = 0; i < count; i++)
        {
            PageEntry* entry = extent == null ? null : _tables.Find(extent->Table, first + i);
            if (entry == null || entry->Version != version)
                others |= 1UL << i;
        }
        return others;
    }

    /// <summary>Swaps in a filled slot (0: zeros) as this version.</summary>
    internal void Commit(in AdmittedWrite admitted, PageVersion version, uint slot)
    {
        _pages.Store(admitted.Segment, admitted.Extent, admitted.Page, admitted.Entry, version, slot);
        ExtentIndex.RaiseNewest(admitted.Segment, admitted.Extent, version);
    }
}
