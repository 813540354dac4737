using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>Fetches remote pages of a block, and installs them when all have arrived.</summary>
internal sealed unsafe class SlotReader(SlotTable slots, SlotWriter writer, CacheRoom room, JobCounts counts)
    : IDisposable
{
    private const int Fetches = 64,
        LargeFetches = 6,
        SmallPages = 8,
        HeldMax = 24;

    private readonly BlockFetch[] _fetches =
    [
        .. Enumerable
            .Range(0, Fetches)
            .Select(static i => new BlockFetch(i < LargeFetches ? PageBlock.Pages : SmallPages)),
    ];

    // A bit for each fetch: those in use, those of them that Advance has to look at, and those that are held.
    private ulong _busy;
    private ulong _due;
    private ulong _held;

    /// <summary>A thread waits for a page that will never come.</summary>
    internal event Action<PageTrouble>? GaveUp;

    /// <summary>Where some faults are noted; null: nowhere.</summary>
    internal FaultSamples? Samples { get; set; }

    /// <summary>Fetches that are under way and not held.</summary>
    internal int Count => BitOperations.PopCount(_busy & ~_held);

    /// <summary>Whether a block can be fetched ahead. Two large fetches are left to faults.</summary>
    internal bool CanWorkAhead => LargeCount < LargeFetches - 2;

    /// <summary>Whether <see cref="Advance"/> has to be called again even if no answer comes.</summary>
    internal bool HasDue => _due != 0;

    /// <summary>The most pages that <see cref="Begin"/> can take now.</summary>
    internal int PagesMax =>
        LargeCount < LargeFetches ? PageBlock.Pages
        : _busy != ulong.MaxValue ? SmallPages
        : 0;

    private int LargeCount => BitOperations.PopCount(_busy & PageSet.Run(0, LargeFetches));

    /// <summary><paramref name="wanted"/>: the page that a thread waits for, or -1. Returns the fetch's bit.</summary>
    internal ulong Begin(AddressSpace space, PageSet pages, long wanted, long sinceNs)
    {
        ulong small = ~_busy >> LargeFetches << LargeFetches;
        int index = BitOperations.TrailingZeroCount(pages.Count <= SmallPages && small != 0 ? small : ~_busy);
        BlockFetch fetch = _fetches[index];
        fetch.Reset(space, pages, wanted, sinceNs);
        foreach (long page in pages)
        {
            int i = (int)(page - pages.First),
                slot = fetch.Slots[i] = slots.Resolve(space.Table[page].Slot);
            PageEntry entry = space.Table[page] = space.Table[page].WithSlot(slot);
            space.Table[page] = entry.At(PagePlace.Loading);
            slots.Share(slot);
            byte* image = writer.ImageOf(slot);
            if (image == null)
                fetch.Unasked |= 1UL << i;
            else
                PageInstaller.Copy(fetch.ImageOf(i), image);
            counts.Pages.Rescues += image == null ? 0 : 1;
        }
        room.BeginLoad(pages.Count);
        counts.Pages.Prefetched += wanted < 0 ? pages.Count : pages.Count - 1;
        _busy |= 1UL << index;
        _due |= 1UL << index;
        return 1UL << index;
    }

    /// <summary>Fetches a page if there is room, but installs it only when it has faulted.</summary>
    internal void Hold(AddressSpace space, long page, long nowNs)
    {
        if (BitOperations.PopCount(_held) < HeldMax && ~_busy >> LargeFetches != 0)
            _held |= Begin(space, PageSet.Of(page), wanted: -1, nowNs);
    }

    /// <summary>A page that is loading has faulted. Returns whether it was held.</summary>
    internal bool Release(AddressSpace space, long page, long sinceNs)
    {
        ulong before = _held;
        for (ulong left = _held; left != 0; left &= left - 1)
        {
            int index = BitOperations.TrailingZeroCount(left);
            BlockFetch fetch = _fetches[index];
            if (fetch.Space != space || new PageSet(fetch.First, fetch.Pages) != PageSet.Of(page))
                continue;
            (fetch.Wanted, fetch.SinceNs) = (page, sinceNs);
            (_held, _due) = (_held & ~(1UL << index), _due | 1UL << index);
        }
        return _held != before;
    }

    /// <summary>Makes the held pages remote again, so that none stays for a scan that has ended.</summary>
    internal void DropHeld()
    {
        for (_due |= _held; _held != 0; _held &= _held - 1)
            _fetches[BitOperations.TrailingZeroCount(_held)].Failed = ulong.MaxValue;
    }

    internal void Complete(in PageCompletion completion, long nowNs)
    {
        int index = (int)(completion.Cookie >> 8),
            head = (byte)completion.Cookie;
        BlockFetch fetch = _fetches[index];
        int i = head + (int)((completion.Page - fetch.Slots[head]) & (Layout.PagesPerExtent - 1));
        Invariant.Check((fetch.Asked >> i & 1) != 0);
        fetch.Asked &= ~(1UL << i);
        if (fetch.Asked == 0)
            _due |= 1UL << index;
        if (completion.Status == PageStatus.Ok)
        {
            counts.Pages.Fetched++;
            if (completion.Image == fetch.ImageOf(i))
                return;
            counts.Pages.Copied++;
            PageInstaller.Copy(fetch.ImageOf(i), completion.Image);
            return;
        }
        // No slot is written as zeros, so that answer too means that the page is lost.
        fetch.Status = completion.Status == PageStatus.Zero ? PageStatus.Lost : completion.Status;
        if (fetch.Status == PageStatus.Lost || Refusals.IsGone(fetch.Status))
            fetch.Failed |= 1UL << i;
        else
            (fetch.Unasked, fetch.RetryNs) = (fetch.Unasked | 1UL << i, nowNs + Refusals.RetryDelayNs(fetch.Status));
    }

    /// <summary>
    /// Asks for what is not asked for yet, and installs what is complete. Returns whether any fetch ended.
    /// </summary>
    internal bool Advance(IPageChannel channel, long nowNs)
    {
        ulong before = _busy;
        // Small fetches come first: threads wait for them.
        for (ulong left = BitOperations.RotateRight(_due, LargeFetches); left != 0; left &= left - 1)
        {
            int index = (BitOperations.TrailingZeroCount(left) + LargeFetches) % Fetches;
            BlockFetch fetch = _fetches[index];
            if (fetch.Space.IsGone)
                fetch.Unasked = 0;
            if (fetch.Unasked != 0 && nowNs >= fetch.RetryNs)
                Ask(channel, fetch, index);
            bool ends = fetch.Asked == 0 && (_held >> index & 1) == 0;
            if (fetch.Unasked != 0 || ends && !TryEnd(fetch, nowNs))
                continue;
            _due &= ~(1UL << index);
            if (ends)
                _busy &= ~(1UL << index);
        }
        return _busy != before;
    }

    /// <summary>
    /// Gives up the faults that have timed out (0: none does), and returns the fetch that has waited longest.
    /// </summary>
    internal PageTrouble? Check(long timeoutNs, long nowNs)
    {
        BlockFetch? oldest = null;
        for (ulong left = _busy; left != 0; left &= left - 1)
        {
            BlockFetch fetch = _fetches[BitOperations.TrailingZeroCount(left)];
            if (timeoutNs > 0 && nowNs - fetch.SinceNs > timeoutNs && !fetch.Space.IsGone)
                for (ulong pages = (fetch.Asked | fetch.Unasked) & ~fetch.Done; pages != 0; pages &= pages - 1)
                    Abandon(fetch, BitOperations.TrailingZeroCount(pages), failed: true, nowNs);
            if ((fetch.Asked | fetch.Unasked) != 0 && (oldest is null || fetch.SinceNs < oldest.SinceNs))
                oldest = fetch;
        }
        return oldest is null
            ? null
            : TroubleOf(oldest, BitOperations.TrailingZeroCount(oldest.Asked | oldest.Unasked), nowNs);
    }

    public void Dispose() => Array.ForEach(_fetches, static fetch => fetch.Dispose());

    private void Ask(IPageChannel channel, BlockFetch fetch, int index)
    {
        while (fetch.Unasked != 0)
        {
            int i = BitOperations.TrailingZeroCount(fetch.Unasked),
                slot = fetch.Slots[i],
                most = BitOperations.TrailingZeroCount(~(fetch.Unasked >> i)),
                count = 1;
            while (
                count < most && fetch.Slots[i + count] == slot + count && (slot + count) % Layout.PagesPerExtent != 0
            )
                count++;
            SlotSegment segment = slots.SegmentOf(slot);
            ulong cookie = (ulong)(index << 8 | i);
            bool taken =
                fetch.Wanted >= 0
                    ? channel.TryReadOnDemand(segment.Handle, slot - segment.First, count, cookie, fetch.ImageOf(i))
                    : channel.TryRead(segment.Handle, slot - segment.First, count, cookie, fetch.ImageOf(i));
            if (!taken)
                return;
            fetch.Unasked &= ~PageSet.Run(i, count);
            fetch.Asked |= PageSet.Run(i, count);
        }
    }

    private bool TryEnd(BlockFetch fetch, long nowNs)
    {
        if (!fetch.Space.IsGone && !TryInstall(fetch, nowNs))
            return false;
        if (fetch.Wanted >= 0)
        {
            long endNs = counts.Resolved(fetch.SinceNs);
            int slot = fetch.Slots[fetch.Wanted - fetch.First];
            Samples?.Add(slots.SegmentOf(slot).Handle, slot - slots.SegmentOf(slot).First, fetch.SinceNs, endNs);
        }
        PageTable table = fetch.Space.Table;
        foreach (long page in new PageSet(fetch.First, fetch.Pages))
        {
            slots.Release(fetch.Slots[page - fetch.First]);
            if (
                slots.IsScarce
                && table[page] is { Place: PagePlace.Resident } entry
                && !slots.IsWorthKeeping(entry.Slot)
            )
                table[page] = entry.WithSlot(PageEntry.NoSlot);
        }
        room.EndLoad(BitOperations.PopCount(fetch.Pages));
        return true;
    }

    // False: the mappings are changing, and the kernel installs nothing until the pager has read how.
    private bool TryInstall(BlockFetch fetch, long nowNs)
    {
        AddressSpace space = fetch.Space;
        for (int most = PageBlock.Pages; (fetch.Pages & ~fetch.Done) is not 0 and var left; )
        {
            int i = BitOperations.TrailingZeroCount(left),
                count = 0;
            while (count < most && i + count < PageBlock.Pages && fetch.IsReady(i + count))
                count++;
            int installed = count == 0 ? 0 : space.Memory.Install(fetch.First + i, fetch.ImageOf(i), count);
            if (installed is -PagerNative.Eagain or -PagerNative.Enomem)
                return false;
            if (installed == -PagerNative.Eexist)
            {
                space.Memory.Wake(fetch.First + i);
                installed = 1;
            }
            else if (installed == -PagerNative.Enoent && count > 1)
                most = 1; // The block spans two mappings.
            else if (installed <= 0)
                Abandon(fetch, i, failed: (fetch.Failed >> i & 1) != 0, nowNs);
            for (; installed > 0; installed--, i++)
            {
                space.Table[fetch.First + i] = space.Table[fetch.First + i].At(PagePlace.Resident);
                fetch.Done |= 1UL << i;
            }
        }
        return true;
    }

    // A thread that waits for the page faults again. If that was this fetch's own fault, and the page has no other
    // copy, the thread gets SIGBUS.
    private void Abandon(BlockFetch fetch, int i, bool failed, long nowNs)
    {
        (AddressSpace space, long page, int slot) = (fetch.Space, fetch.First + i, fetch.Slots[i]);
        if (fetch.IsStillWanted(i))
        {
            space.Table[page] = space.Table[page].AtRest();
            if (failed && page == fetch.Wanted && slots.Resolve(slot) == slot && writer.ImageOf(slot) == null)
            {
                GaveUp?.Invoke(TroubleOf(fetch, i, nowNs));
                space.Memory.Poison(page);
            }
        }
        fetch.Done |= 1UL << i;
        space.Memory.Wake(page);
    }

    private PageTrouble TroubleOf(BlockFetch fetch, int i, long nowNs)
    {
        SlotSegment segment = slots.SegmentOf(fetch.Slots[i]);
        PageStatus status = Refusals.StatusOf(fetch.Status);
        return new(segment.Handle, fetch.Slots[i] - segment.First, false, status, nowNs - fetch.SinceNs);
    }
}
