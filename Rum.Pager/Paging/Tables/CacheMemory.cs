using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The cache's physical pages, but for those that the program has: slots, of which the backed ones have one, and
/// unbacked ones that the machine hasn't given yet. Some slots are lent to the channel, for answers to land in. Each
/// slot that an answer came into has the hash of that.
/// </summary>
internal sealed unsafe class CacheMemory
{
    private readonly IPageMapper _mapper;
    private readonly IPageChannel _channel;
    private readonly SlotPool _slots;
    private readonly ulong[] _hashes;
    private readonly int _lentMax;
    private readonly int _unbackRun;
    private int _lent;

    /// <summary>
    /// Of a cache of <paramref name="pages"/>, it starts with <paramref name="share"/>, all unbacked.
    /// <paramref name="kept"/> slots stay free when unbacked pages are wanted; <paramref name="unbackRun"/> are made
    /// unbacked at once.
    /// </summary>
    internal CacheMemory(IPageMapper mapper, IPageChannel channel, int pages, int share, int kept, int unbackRun)
    {
        _mapper = mapper;
        _channel = channel;
        _slots = new SlotPool(PagerEngine.SlotsFor(pages));
        Huge = new(HugeSlots.SizeFor(pages, mapper.HugePages), (long)mapper.Slots >> Layout.PageShift, _slots.Slots);
        _hashes = new ulong[PagerEngine.SlotsFor(pages, mapper.HugePages)];
        // The smallest caches have none to spare.
        _lentMax = Math.Max(Math.Min(pages / 8, pages / 4 - 8), 0);
        _unbackRun = unbackRun;
        Unbacked = Share = share;
        Kept = kept;
    }

    /// <summary>This engine's part of the cache. Invariant: Share == <see cref="Pages"/> + resident pages.</summary>
    internal int Share { get; set; }

    /// <summary>Pages that the machine hasn't given yet, or has back.</summary>
    internal int Unbacked { get; private set; }

    /// <summary>Slots for huge pages. None of them is ever free: its physical page goes back to the machine.</summary>
    internal HugeSlots Huge { get; }

    /// <summary>Slots that are backed and unused.</summary>
    internal int Free => _slots.Free;

    /// <summary>Pages that hold nothing.</summary>
    internal int Room => _slots.Free + Unbacked;

    /// <summary>Free slots that stay when unbacked pages are wanted.</summary>
    internal int Kept { get; set; }

    /// <summary>All pages that the program doesn't have.</summary>
    internal int Pages => Unbacked + _slots.Backed + Huge.Taken;

    /// <summary>Whether each slot is free, a hole, or lent.</summary>
    internal bool IsIdle => _slots.Free + _slots.Holes + _lent == _slots.Slots && Huge.Taken == 0;

    /// <summary>Slots that are lent, or will be.</summary>
    internal int LentMost => Math.Max(_lent, LentWanted);

    // The channel knows what it wants only when it knows its drivers, which come and go.
    private int LentWanted => Math.Min(_channel.LandingBuffers, _lentMax);

    internal byte* AddressOf(int slot) => _mapper.Slots + ((long)slot << Layout.PageShift);

    internal int SlotOf(byte* image) => (int)((image - _mapper.Slots) >> Layout.PageShift);

    /// <summary>The hash of what came into a slot.</summary>
    internal ref ulong HashOf(int slot) => ref _hashes[slot];

    /// <summary>
    /// Free slots for up to <paramref name="want"/> pages in a run, backed from what the cache has never used if need
    /// be; -1: none.
    /// </summary>
    internal int Take(int want, out int got)
    {
        if (want > 1 && _slots.Free < want && Unbacked >= want || _slots.Free == 0 && Unbacked > 0)
        {
            int slot = _slots.TakeHoles(Math.Min(want, Unbacked), out got);
            _mapper.BackSlots(slot, got);
            Unbacked -= got;
            return slot;
        }

        return _slots.TakeFree(want, out got);
    }

    /// <summary>A taken slot, backed, is free again.</summary>
    internal void Give(int slot)
    {
        if (!Huge.Has(slot))
        {
            _slots.GiveFree(slot);
            return;
        }

        _mapper.UnbackSlots(slot, 1);
        Huge.GiveHoles(slot, 1);
        Unbacked++;
    }

    /// <summary>Backs a huge slot that was taken, out of pages that hold nothing. False: it is given back.</summary>
    internal bool TryBackHuge(int slot)
    {
        if (TryTakeUnbacked(Huge.Size))
        {
            if (_mapper.TryBackHuge(slot))
                return true;
            Unbacked += Huge.Size;
        }

        Huge.GiveHoles(slot, Huge.Size);
        return false;
    }

    /// <summary>Takes a run of up to <paramref name="want"/> holes, for pages of the program.</summary>
    internal int TakeHoles(int want, out int got) => _slots.TakeHoles(want, out got);

    /// <summary>The program has the physical page of a taken slot.</summary>
    internal void GiveHole(int slot)
    {
        if (Huge.Has(slot))
            Huge.GiveHoles(slot, 1);
        else
            _slots.GiveHole(slot);
    }

    /// <summary>
    /// Whether so many pages that hold nothing may become the program's. Without moves the last one may not: a changed
    /// page leaves through a slot, so a cache that is full of them could never be emptied. Slots that are taken for
    /// fetches and write-backs come back.
    /// </summary>
    internal bool CanSpare(int count) => Room - count >= (_mapper.Moves ? 0 : 1);

    /// <summary>
    /// Physical pages for a mapping that brings its own: unbacked ones, else those of free slots. False: too few.
    /// </summary>
    internal bool TryTakeUnbacked(int count)
    {
        while (Unbacked < count)
        {
            if (_slots.Free <= Kept)
                return false;
            int slot = _slots.TakeFree(Math.Max(count - Unbacked, _unbackRun), out int got);
            _mapper.UnbackSlots(slot, got);
            for (int i = 0; i < got; i++)
                _slots.GiveHole(slot + i);
            Unbacked += got;
        }

        if (!CanSpare(count))
            return false;
        Unbacked -= count;
        return true;
    }

    /// <summary>The machine has pages back, or didn't give them.</summary>
    internal void GiveUnbacked(int count) => Unbacked += count;

    /// <summary>
    /// Lends the channel what it wants while <paramref name="spare"/> pages and more stay. Returns whether it got any.
    /// </summary>
    internal bool Lend(int spare)
    {
        int before = _lent,
            wanted = LentWanted;
        while (_lent < wanted && Room > Kept + spare)
        {
            int slot = Take(1, out _);
            if (slot < 0)
                break;
            _channel.Lend(AddressOf(slot));
            _lent++;
        }

        return _lent != before;
    }

    /// <summary>A lent slot came back, and no other is lent for it.</summary>
    internal void EndLoan() => _lent--;
}
