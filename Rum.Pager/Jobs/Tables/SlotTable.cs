using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Jobs;

/// <summary>
/// The pages of the job's segments, used as a swap device uses its slots. A slot with several references never changes,
/// so processes that were forked share it.
/// </summary>
internal sealed class SlotTable : IDisposable
{
    private readonly List<SlotSegment> _segments = [];

    // A segment begins at a multiple of an extent, so slots that are adjacent within one can be requested together.
    private readonly List<SlotSegment?> _byExtent = [];
    private SlotSegment? _current;

    /// <summary>Oldest first.</summary>
    internal ReadOnlySpan<SlotSegment> Segments => CollectionsMarshal.AsSpan(_segments);

    /// <summary>The slots of open segments.</summary>
    internal int Capacity { get; private set; }

    /// <summary>Those of them that can be taken.</summary>
    internal int Free { get; private set; }

    /// <summary>Whether no more capacity is available. Local pages then give up their slots.</summary>
    internal bool IsScarce { get; set; }

    internal ref SlotRecord this[int slot] => ref SegmentOf(slot)[slot];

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
        (Capacity, Free) = (Capacity + pages, Free + pages);
    }

    /// <summary>A lost segment stays lost.</summary>
    internal void SetUse(SlotSegment segment, SlotUse use)
    {
        if (segment.Use == SlotUse.Lost)
            return;
        int change = (use == SlotUse.Open ? 1 : 0) - (segment.Use == SlotUse.Open ? 1 : 0);
        (Capacity, Free) = (Capacity + change * segment.Pages, Free + change * (segment.Pages - segment.Used));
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
        Free -= count;
        return first;
    }

    internal void Share(int slot)
    {
        if (slot != PageEntry.NoSlot)
            this[slot].References++;
    }

    internal void Release(int slot)
    {
        if (slot == PageEntry.NoSlot)
            return;
        SlotSegment segment = SegmentOf(slot);
        ref SlotRecord record = ref segment[slot];
        Invariant.Check(record.References > 0);
        if (--record.References > 0)
            return;
        segment.Free(slot);
        Free += segment.Use == SlotUse.Open ? 1 : 0;
        if (record.Buffer == SlotRecord.Forwarded)
            Release((int)record.Hash);
    }

    /// <summary>Moves a page to a slot that was just taken. Entries that name the old one stay valid.</summary>
    internal void Forward(int slot, int to)
    {
        Share(to);
        this[to].Hash = this[slot].Hash;
        (this[slot].Hash, this[slot].Buffer) = ((ulong)to, SlotRecord.Forwarded);
    }

    /// <summary>The slot that has this one's page now.</summary>
    internal int Resolve(int slot)
    {
        while (this[slot].Buffer == SlotRecord.Forwarded)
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

    private static int ExtentsOf(int pages) => (pages + Layout.PagesPerExtent - 1) / Layout.PagesPerExtent;

    private bool IsOpen(int slot) =>
        slot != PageEntry.NoSlot
        && SegmentOf(slot) is { Use: SlotUse.Open } segment
        && segment[slot].Buffer != SlotRecord.Forwarded;

    private Span<SlotSegment?> PlacesOf(SlotSegment segment) =>
        CollectionsMarshal.AsSpan(_byExtent).Slice(segment.First / Layout.PagesPerExtent, ExtentsOf(segment.Pages));
}
