using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// The entries and blocks of one address space by page number. A change of state passes the indexer, which checks the
/// transition and counts the references to slots. A fork shares the entries of each 2 MiB until one side changes them.
/// </summary>
/// <param name="blank">The entry of each page that was never used.</param>
internal sealed unsafe class PageTable(
    Backing slots,
    BlockQueues queues,
    ILeafIndex leaves,
    GCHandle owner,
    PageEntry blank = default
) : IDisposable
{
    internal const int LeafPages = 1 << LeafShift;

    internal const int LeafShift = 9;

    private long _lastNumber = -1;
    private PageLeaf* _last;

    private enum Kind
    {
        Used,
        Active,
        Local,
    }

    /// <summary>Pages that are in the process.</summary>
    internal long Local { get; private set; }

    /// <summary>Pages that are not blank.</summary>
    internal long Used { get; private set; }

    internal PageEntry this[long page]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get =>
            LeafOf(page) is var leaf && leaf != null
                ? new(leaf->Entries->Bits[page & (LeafPages - 1)] ^ blank.Bits)
                : blank;
        set
        {
            PageEntry before = this[page];
            if (before == value)
                return;
            Invariant.Check(before.MayBecome(value));
            PageLeaf* leaf = OwnLeafOf(page);
            if (value.Slot != before.Slot)
            {
                slots.Share(value.Slot);
                slots.Release(before.Slot);
            }
            Store(leaf, page, before, value);
            if (leaf->Entries->Used == 0)
                RemoveLeaf(page >> LeafShift);
        }
    }

    /// <summary>Null if no page of its 2 MiB is used. Valid until a page is cleared.</summary>
    internal PageBlock* BlockOf(long page) =>
        LeafOf(page) is var leaf && leaf != null
            ? (PageBlock*)&leaf->Blocks + (page & (LeafPages - 1)) / PageBlock.Pages
            : null;

    /// <summary>The block of a page that is about to be used.</summary>
    internal PageBlock* MakeBlock(long page)
    {
        if (LeafOf(page) == null)
            AddLeaf(page >> LeafShift, null);
        return BlockOf(page);
    }

    /// <summary>Those of some pages that are in a place.</summary>
    internal PageSet Find(PageSet pages, PagePlace place)
    {
        PageLeaf* leaf = LeafOf(pages.First);
        if (leaf == null)
            return pages with { Bits = place == blank.Place ? pages.Bits : 0 };
        ulong* bits = leaf->Entries->Bits + (pages.First & (LeafPages - 1));
        ulong found = 0;
        foreach (int i in pages with { First = 0 })
            found |= (new PageEntry(bits[i] ^ blank.Bits).Place == place ? 1UL : 0) << i;
        return pages with { Bits = found };
    }

    /// <summary>The first page of a range that is local or has a slot; otherwise <paramref name="end"/>.</summary>
    internal long NextActive(long page, long end) => Next(page, end, Kind.Active);

    /// <summary>The first page of a range that is in the process; <paramref name="end"/> if there is none.</summary>
    internal long NextLocal(long page, long end) => Next(page, end, Kind.Local);

    /// <summary>The first page of a range that is not blank; <paramref name="end"/> if there is none.</summary>
    internal long NextUsed(long page, long end) => Next(page, end, Kind.Used);

    /// <summary>Forgets a range and releases its slots.</summary>
    internal void Clear(long first, long end)
    {
        for (long page = NextUsed(first, end); page < end; page = NextUsed(page + 1, end))
        {
            if ((page & -LeafPages) >= first && (page | (LeafPages - 1)) < end)
                RemoveLeaf(page >> LeafShift);
            else
                this[page] = default;
        }
    }

    /// <summary>Follows mremap, whose two ranges never overlap.</summary>
    internal void Move(long from, long to, long count)
    {
        Clear(to, to + count);
        long end = from + count;
        for (long page = NextUsed(from, end); page < end; page = NextUsed(page, end))
        {
            // As far as both stay in one leaf. The references to slots pass with the entries.
            long target = to + page - from,
                number = page >> LeafShift,
                stop = Math.Min(end, page + LeafPages - Math.Max(page % LeafPages, target % LeafPages));
            PageLeaf* source = OwnLeafOf(page),
                destination = OwnLeafOf(target);
            for (int moved; page < stop && source->Entries->InTransit == 0; page += moved, target += moved)
                moved = MoveRun(source, (int)(page % LeafPages), destination, (int)(target % LeafPages), stop - page);
            for (; page < stop; page++, target++)
            {
                var entry = new PageEntry(source->Entries->Bits[page % LeafPages] ^ blank.Bits);
                Store(destination, target, blank, entry.AtRest());
                Store(source, page, entry, blank);
            }
            if (source->Entries->Used == 0)
                RemoveLeaf(number);
        }
    }

    /// <summary>
    /// Makes this empty table that of a forked child. Its blocks are queued next to the parent's, because a shared page
    /// frees memory only when it has left both.
    /// </summary>
    internal void Inherit(PageTable parent)
    {
        Invariant.Check(Used == 0);
        (Local, Used) = (parent.Local, parent.Used);
        for (long number = parent.NextLeaf(0); number >= 0; number = parent.NextLeaf(number + 1))
        {
            long first = number << LeafShift;
            LeafEntries* entries = parent.LeafOf(first)->Entries;
            entries->Sharers++;
            AddLeaf(number, entries);
            for (long page = first; page < first + LeafPages; page += PageBlock.Pages)
            {
                PageBlock* original = parent.BlockOf(page);
                BlockOf(page)->QueuedAt = original->QueuedAt;
                BlockOf(page)->Resident = original->Resident;
                if (original->Next != null)
                    PageBlock.LinkBefore(BlockOf(page), original);
            }
            for (long page = first; entries->InTransit > 0 && page < first + LeafPages; page++)
                this[page] = this[page].AtRest();
        }
    }

    /// <summary>Takes its blocks out of the queues while none of its pages can leave, or puts them back.</summary>
    internal void SetEvictable(bool isEvictable)
    {
        for (long number = NextLeaf(0); number >= 0; number = NextLeaf(number + 1))
        {
            PageLeaf* leaf = LeafOf(number << LeafShift);
            Unlink(leaf);
            for (int i = 0; isEvictable && i < PageLeaf.BlockCount; i++)
                if (leaf->Blocks[i].Resident != 0)
                    queues.MoveToMain((PageBlock*)&leaf->Blocks + i);
        }
    }

    /// <summary>The first number from this one on that has a leaf; -1 if there is none.</summary>
    internal long NextLeaf(long number) => leaves.Next(number, long.MaxValue);

    /// <summary>Passes a leaf without active pages, if there is one, to a table that has the same index.</summary>
    internal void HandOver(long number, PageTable other)
    {
        PageLeaf* leaf = LeafOf(number << LeafShift);
        _last = null;
        if (leaf == null)
            return;
        Invariant.Check(leaf->Entries->Active == 0);
        (Used, other.Used) = (Used - leaf->Entries->Used, other.Used + leaf->Entries->Used);
        Unlink(leaf);
        other.AddLeaf(number, leaf->Entries);
    }

    public void Dispose()
    {
        for (long number = NextLeaf(0); number >= 0; number = NextLeaf(number + 1))
            RemoveLeaf(number);
    }

    private static void Unlink(PageLeaf* leaf)
    {
        for (int i = 0; i < PageLeaf.BlockCount; i++)
            PageBlock.Unlink((PageBlock*)&leaf->Blocks + i);
    }

    private static int Change(bool before, bool after) => (after ? 1 : 0) - (before ? 1 : 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Is(PageEntry entry, Kind kind) =>
        kind == Kind.Used ? entry != blank : entry.IsLocal | (kind == Kind.Active & entry.Slot >= 0);

    // Moves a job's entries at rest, as far as both ends stay in one block. Returns their number.
    private int MoveRun(PageLeaf* source, int from, PageLeaf* destination, int to, long most)
    {
        const int pages = PageBlock.Pages;
        int count = (int)Math.Min(most, pages - Math.Max(from % pages, to % pages));
        var bits = new Span<ulong>(source->Entries->Bits + from, count);
        PageBlock* block = (PageBlock*)&destination->Blocks + to / pages;
        ulong resident = source->Blocks[from / pages].Resident & PageSet.Run(from % pages, count);
        (int local, int used) = (BitOperations.PopCount(resident), count - bits.Count(0UL));
        bits.CopyTo(new(destination->Entries->Bits + to, count));
        bits.Clear();
        source->Blocks[from / pages].Resident &= ~resident;
        block->Resident |= resident >> from << to;
        Add(source->Entries, -1);
        Add(destination->Entries, 1);
        if (resident != 0 && block->Next == null)
            queues.MoveToRecent(block);
        return count;

        void Add(LeafEntries* entries, int sign)
        {
            entries->Local += sign * local;
            entries->Used += sign * used;
            entries->Active += sign * used;
        }
    }

    // The leaf of a page, which this table then shares with no other.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private PageLeaf* OwnLeafOf(long page)
    {
        PageLeaf* leaf = LeafOf(page);
        if (leaf == null)
            return AddLeaf(page >> LeafShift, null);
        if (leaf->Entries->Sharers > 0)
            Unshare(leaf);
        return leaf;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Store(PageLeaf* leaf, long page, PageEntry before, PageEntry after)
    {
        leaf->Entries->Bits[page & (LeafPages - 1)] = after.Bits ^ blank.Bits;
        if (after.Place == before.Place && after.IsLocal)
            return;
        Count(leaf->Entries, before, after);
        if (!before.IsLocal && !after.IsLocal)
            return;
        PageBlock* block = (PageBlock*)&leaf->Blocks + (page & (LeafPages - 1)) / PageBlock.Pages;
        bool isResident = after.Place == PagePlace.Resident;
        block->Resident = block->Resident & ~(1UL << (int)page) | (isResident ? 1UL : 0) << (int)page;
        if (isResident && block->Next == null)
            queues.MoveToRecent(block);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Count(LeafEntries* entries, PageEntry before, PageEntry after)
    {
        int local = Change(before.IsLocal, after.IsLocal),
            used = Change(before != blank, after != blank);
        (entries->Local, entries->Used) = (entries->Local + local, entries->Used + used);
        (Local, Used) = (Local + local, Used + used);
        entries->InTransit += Change(before.IsInTransit, after.IsInTransit);
        entries->Active += Change(Is(before, Kind.Active), Is(after, Kind.Active));
        if (local > 0)
            queues.CountArrival();
    }

    private long Next(long page, long end, Kind kind)
    {
        for (long number = page >> LeafShift; (number = leaves.Next(number, (end - 1) >> LeafShift)) >= 0; number++)
        {
            long first = number << LeafShift;

            LeafEntries* entries = LeafOf(first)->Entries;
            if (kind != Kind.Used && (kind == Kind.Local ? entries->Local : entries->Active) == 0)
                continue;
            for (long i = Math.Max(page - first, 0); i < Math.Min(end - first, LeafPages); i++)
                if (Is(new(entries->Bits[i] ^ blank.Bits), kind))
                    return first + i;
        }
        return end;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private PageLeaf* LeafOf(long page) =>
        page >> LeafShift == _lastNumber ? _last : _last = leaves[_lastNumber = page >> LeafShift];

    private PageLeaf* AddLeaf(long number, LeafEntries* entries)
    {
        PageLeaf* leaf = leaves.Add(_lastNumber = number, entries);
        for (int i = 0; i < PageLeaf.BlockCount; i++)
            leaf->Blocks[i] = new()
            {
                Owner = owner,
                First = (number << LeafShift) + i * PageBlock.Pages,
                UsedAt = queues.Now,
            };
        return _last = leaf;
    }

    private void RemoveLeaf(long number)
    {
        PageLeaf* leaf = LeafOf(number << LeafShift);
        LeafEntries* entries = leaf->Entries;
        (Local, Used) = (Local - entries->Local, Used - entries->Used);
        Unlink(leaf);
        if (entries->Sharers == 0 && entries->Active > 0 && !leaves.TryRetire(entries))
            for (int i = 0; i < LeafPages; i++)
                slots.Release(new PageEntry(entries->Bits[i] ^ blank.Bits).Slot);
        leaves.Remove(number);
        _last = null;
    }

    private void Unshare(PageLeaf* leaf)
    {
        leaves.Unshare(leaf);
        for (int i = 0; i < LeafPages; i++)
            slots.Share(new PageEntry(leaf->Entries->Bits[i] ^ blank.Bits).Slot);
    }
}
