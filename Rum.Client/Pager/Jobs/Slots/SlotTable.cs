using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// The pages of the job's segments, used as a swap device uses its slots. A slot with several references never changes,
/// so processes that were forked share it.
/// </summary>
internal sealed unsafe class SlotTable : Backing, IDisposable
{
    private const int RelativesMax = 64;

    private readonly List<SlotSegment> _segments = [];

    // A segment begins at a multiple of an extent, so slots that are adjacent within one can be requested together.
    private readonly List<SlotSegment?> _byExtent = [];
    private SlotSegment? _current;
    private int _free;

    /// <summary>Oldest first.</summary>
    internal ReadOnlySpan<SlotSegment> Segments => CollectionsMarshal.AsSpan(_segments);

    /// <summary>The slots of open segments.</summary>
    internal int Capacity { get; private set; }

    /// <summary>Those of them that can be taken.</summary>
    internal override int Free => _free;

    /// <summary>The slots of all segments that hold a page.</summary>
    internal long Used
    {
        get
        {
            long used = 0;
            foreach (SlotSegment segment in Segments)
                used += segment.Used;
            return used;
        }
    }

    /// <summary>Whether no more capacity is available. Local pages then give up their slots.</summary>
    internal bool IsScarce { get; set; }

    internal override ref SlotRecord this[int slot] => ref SegmentOf(slot)[slot];

    internal SlotSegment SegmentOf(int slot) => _byExtent[(int)((uint)slot / Layout.PagesPerExtent)]!;

    /// <summary>Adds a segment whose size is a multiple of 64 pages.</summary>
    internal void Add(SegmentHandle handle, int pages)
    {
        int extents = ExtentsOf(pages),
            start = 0;
        for (int at = 0; at < start + extents; at++)
        {
            if (at == _byExtent.Count)
                _byExtent.Add(null);
            else if (_byExtent[at] is not null)
                start = at + 1;
        }
        Invariant.Check(start + extents < int.MaxValue / Layout.PagesPerExtent);
        var segment = new SlotSegment(handle, start * Layout.PagesPerExtent, pages);
        PlacesOf(segment).Fill(segment);
        _segments.Add(segment);
        (Capacity, _free) = (Capacity + pages, Free + pages);
    }

    /// <summary>A lost segment stays lost.</summary>
    internal void SetUse(SlotSegment segment, SlotUse use)
    {
        if (segment.Use == SlotUse.Lost)
            return;
        int change = (use == SlotUse.Open ? 1 : 0) - (segment.Use == SlotUse.Open ? 1 : 0);
        (Capacity, _free) = (Capacity + change * segment.Pages, Free + change * (segment.Pages - segment.Used));
        segment.Use = use;
    }

    internal void Remove(SlotSegment segment)
    {
        Invariant.Check(segment is { Used: 0, Use: not SlotUse.Open });
        PlacesOf(segment).Clear();
        _segments.Remove(segment);
        segment.Dispose();
    }

    /// <summary>
    /// Takes up to <paramref name="wanted"/> adjacent slots, at most 64. One must be free, and the caller adds the
    /// first reference to each.
    /// </summary>
    internal int Take(int wanted, out int count)
    {
        Invariant.Check(Free > 0);
        // The last free slots of a segment are scattered.
        if (_current is null || _current.FreeShare < 1 / 32.0)
            foreach (SlotSegment segment in Segments)
                if (_current is null || segment.FreeShare > _current.FreeShare)
                    _current = segment;
        int first = _current!.Take(wanted, out count);
        _free -= count;
        return first;
    }

    internal override (SegmentHandle Segment, long Page) Locate(int slot) =>
        (SegmentOf(slot).Handle, slot - SegmentOf(slot).First);

    internal override bool Follows(int slot, int next) => next == slot + 1 && next % Layout.PagesPerExtent != 0;

    internal override int Open(AddressSpace space, long page) => Resolve(space.Table[page].Slot);

    // No slot is written as zeros, so that answer too means that the page is lost.
    internal override PageStatus Read(int slot, PageStatus status, byte* image) =>
        status == PageStatus.Zero ? PageStatus.Lost : status;

    internal override bool HasOtherCopy(int slot) => this[slot].Write != SlotRecord.NoWrite;

    internal override bool Keeps(int slot, bool wasZero) => !IsScarce || IsWorthKeeping(slot);

    // A page that was local at a fork is stored once.
    internal override bool IsStored(AddressSpace space, long page, ulong hash, bool isZero, out int slot)
    {
        slot = isZero ? PageEntry.NoSlot : space.Table[page].Slot;
        if (isZero || Holds(slot, hash))
            return true;
        for (int i = 0; space.HasRelatives && i < Math.Min(space.Family.Count, RelativesMax); i++)
            if (Holds(slot = space.Family[i].Table[page].Slot, hash))
                return true;
        return false;
    }

    // Pages that leave together get adjacent slots, and so can be written and fetched together.
    internal override void Assign(AddressSpace space, ReadOnlySpan<long> pages, Span<int> slots)
    {
        for (int i = 0; i < pages.Length; i++)
            slots[i] = space.Table[pages[i]].Slot is var own && CanRewrite(own) ? own : PageEntry.NoSlot;
        for (int i = 0, left = slots.Count(PageEntry.NoSlot), next = 0, taken = 0; left > 0; i++)
        {
            if (slots[i] != PageEntry.NoSlot)
                continue;
            if (taken == 0)
                next = Take(Math.Min(left, PageBlock.Pages), out taken);
            (slots[i], taken, left) = (next++, taken - 1, left - 1);
        }
    }

    internal override WriteEnd Written(int slot, PageStatus status, bool isZero, long waitedNs)
    {
        if (status != PageStatus.Lost && !Refusals.IsGone(status))
            return status is PageStatus.Ok or PageStatus.Zero ? WriteEnd.Done : WriteEnd.Retry;
        SetUse(SegmentOf(slot), SlotUse.Lost);
        return WriteEnd.Displace;
    }

    // Entries that name the old slot stay valid.
    internal override int Displace(int slot)
    {
        int to = Take(1, out _);
        Share(to);
        this[to].Hash = this[slot].Hash;
        (this[slot].Hash, this[slot].Write) = ((ulong)to, SlotRecord.Forwarded);
        return to;
    }

    /// <summary>The slot that has this one's page now.</summary>
    internal int Resolve(int slot)
    {
        while (this[slot].Write == SlotRecord.Forwarded)
            slot = (int)this[slot].Hash;
        return slot;
    }

    /// <summary>Whether a page with this hash may leave without being written.</summary>
    internal bool Holds(int slot, ulong hash) => IsOpen(slot) && this[slot].Hash == hash;

    /// <summary>Whether only one entry refers to it: no relative, no read and no write.</summary>
    internal bool CanRewrite(int slot) => IsOpen(slot) && this[slot].References == 1;

    /// <summary>Whether a local page should keep this slot, which saves a write if the page stays unchanged.</summary>
    internal bool IsWorthKeeping(int slot) => IsOpen(slot) && (!IsScarce || this[slot].References > 1);

    public void Dispose() => _segments.ForEach(static segment => segment.Dispose());

    private protected override void Freed(int slot)
    {
        SlotSegment segment = SegmentOf(slot);
        segment.Free(slot);
        _free += segment.Use == SlotUse.Open ? 1 : 0;
        if (segment[slot].Write == SlotRecord.Forwarded)
            Release((int)segment[slot].Hash);
    }

    private static int ExtentsOf(int pages) => (pages + Layout.PagesPerExtent - 1) / Layout.PagesPerExtent;

    private bool IsOpen(int slot) =>
        slot != PageEntry.NoSlot
        && SegmentOf(slot) is { Use: SlotUse.Open } segment
        && segment[slot].Write != SlotRecord.Forwarded;

    private Span<SlotSegment?> PlacesOf(SlotSegment segment) =>
        CollectionsMarshal.AsSpan(_byExtent).Slice(segment.First / Layout.PagesPerExtent, ExtentsOf(segment.Pages));
}
