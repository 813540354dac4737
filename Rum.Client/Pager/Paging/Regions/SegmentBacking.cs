using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Stores each page of a region at the same page of its segment. A page has a slot only while it is local or in
/// transit; otherwise its entry says <see cref="PageEntry.Home"/>.
/// </summary>
internal sealed unsafe class SegmentBacking(
    IPageChannel channel,
    IPagerEvents events,
    RegionTable regions,
    PageHash hash,
    PagerEngineOptions options,
    int writes
) : Backing
{
    /// <summary>In place of a hash: the page differs from what its silos have, or they may differ.</summary>
    internal const ulong Changed = ulong.MaxValue;

    // Without references, so that no garbage collection reads it. Only the front is ever touched.
    private Slot[] _slots = new Slot[options.CachePages + 1];

    // For each write, the flush that waits for it.
    private readonly PagerCommand?[] _flushes = new PagerCommand?[writes];
    private int _unused = -1;
    private int _end;

    /// <summary>Another writer has a region's segment. The region must be closed when this returns.</summary>
    internal event Action<Region>? Fenced;

    /// <summary>Pages that flushes have passed, plus their writes that have ended. Any thread may read it.</summary>
    internal long FlushProgress { get; private set; }

    internal override int Free => int.MaxValue;

    internal override ref SlotRecord this[int slot] => ref _slots[slot].Record;

    /// <summary>The hash of what the silos have for a local page.</summary>
    internal ulong HashOf(PageEntry entry) => entry.Slot == PageEntry.NoSlot ? hash.OfZeros : this[entry.Slot].Hash;

    /// <summary>A page has at most one write under way.</summary>
    internal bool IsWriting(PageEntry entry) => entry.Slot >= 0 && this[entry.Slot].Write != SlotRecord.NoWrite;

    /// <summary>The slot of a local page, which gets one if it has none.</summary>
    internal int SlotOf(Region region, long page)
    {
        if (region[page].Slot == PageEntry.NoSlot)
            region.Table[page] = region[page].WithSlot(Take(region, page, hash.OfZeros));
        return region[page].Slot;
    }

    /// <summary>Makes sure of so many slots. A reference to a record does not survive that.</summary>
    internal void Provide(int slots)
    {
        if (slots > _slots.Length)
            Array.Resize(ref _slots, slots + slots / 2);
    }

    /// <summary>Has a flush wait for the write of a slot.</summary>
    internal void Await(int slot, PagerCommand flush) => (_flushes[this[slot].Write] = flush).Writes++;

    internal void CountFlushed() => FlushProgress++;

    /// <summary>A command has ended before its writes.</summary>
    internal void Forget(PagerCommand command)
    {
        foreach (ref PagerCommand? flush in _flushes.AsSpan())
            flush = flush == command ? null : flush;
    }

    internal override (SegmentHandle Segment, long Page) Locate(int slot) =>
        (RegionOf(slot).Segment, _slots[slot].Page);

    internal override bool Follows(int slot, int next) =>
        _slots[next].Region == _slots[slot].Region
        && _slots[next].Page == _slots[slot].Page + 1
        && _slots[next].Page % Layout.PagesPerExtent != 0;

    internal override int SiloOf(AddressSpace space, long page) => channel.SiloOf(space.Segment!.Value, page);

    // The defect reads from the silo although a write is under way.
    internal override int Open(AddressSpace space, long page) =>
        space.Table[page].Slot is >= 0 and var slot && options.Defect != PagerDefect.AbsentAtMoveOut
            ? slot
            : Take(Region.Of(space), page, Changed);

    internal override int AtRest(int slot) => this[slot].Write == SlotRecord.NoWrite ? PageEntry.Home : slot;

    internal override PageStatus Read(int slot, PageStatus status, byte* image)
    {
        Region region = RegionOf(slot);
        if (status == PageStatus.Ok && !region.ReadOnly)
            this[slot].Hash = hash.Of(image);
        // A replica that does not know yet answers with what it had before the writes that were given up.
        return region.Gone ? PageStatus.Gone : status;
    }

    // The writer of a segment that is only read here may fill the page later.
    internal override bool Keeps(int slot, bool wasZero) => !wasZero || RegionOf(slot).ReadOnly;

    internal override void Assign(AddressSpace space, ReadOnlySpan<long> pages, Span<int> slots)
    {
        for (int i = 0; i < pages.Length; i++)
            slots[i] = SlotOf(Region.Of(space), pages[i]);
    }

    internal override WriteEnd Written(int slot, PageStatus status, bool isZero, long waitedNs)
    {
        (Region region, long page) = (RegionOf(slot), _slots[slot].Page);
        if (!region.Closed && status is PageStatus.Fenced or PageStatus.Superseded)
        {
            events.GaveUp(new PageTrouble(region.Segment, page, true, status, waitedNs));
            Fenced?.Invoke(region);
        }

        region.Gone |= status == PageStatus.Gone;
        region.RefusedWrites += status == PageStatus.OutOfMemory ? 1 : 0;
        RumError error = status == PageStatus.Gone ? RumError.SessionExpired : Refusals.Hopeless(status);
        bool isStored = status is PageStatus.Ok or PageStatus.Zero;
        if (!isStored && error == RumError.None && !region.Closed)
            return WriteEnd.Retry;
        EndFlush(slot, region.Closed ? RumError.None : error);
        if (region.Closed || region[page] is var entry && entry.Slot != slot)
            return WriteEnd.Done;
        // The frame has the only copy. It is kept for as long as the silos may take it.
        if (!isStored && !entry.IsLocal && status != PageStatus.Gone)
            return WriteEnd.Retry;
        if (!isStored)
            this[slot].Hash = Changed;
        if (entry.Place == PagePlace.Remote)
            region.Table[page] = isZero ? default : entry.WithSlot(PageEntry.Home);
        return WriteEnd.Done;
    }

    private protected override void Freed(int slot)
    {
        regions.Unbusy(RegionOf(slot));
        (_slots[slot].Region, _unused) = (_unused, slot);
    }

    private void EndFlush(int slot, RumError error)
    {
        if (_flushes[this[slot].Write] is not { } flush)
            return;
        _flushes[this[slot].Write] = null;
        flush.Writes--;
        CountFlushed();
        flush.Result = error == RumError.None ? flush.Result : error;
    }

    private Region RegionOf(int slot) => regions[_slots[slot].Region];

    private int Take(Region region, long page, ulong pageHash)
    {
        int slot = _unused >= 0 ? _unused : _end++;
        _unused = _unused >= 0 ? _slots[slot].Region : -1;
        _slots[slot] = new Slot
        {
            Record = new() { Hash = pageHash, Write = SlotRecord.NoWrite },
            Page = (uint)page,
            Region = region.Index,
        };
        region.Busy++;
        return slot;
    }

    private struct Slot
    {
        internal SlotRecord Record;
        internal uint Page;

        /// <summary>The region's index; of an unused slot, the next unused one.</summary>
        internal int Region;
    }
}
