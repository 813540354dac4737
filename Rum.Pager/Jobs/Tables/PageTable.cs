using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Jobs;

/// <summary>
/// The entries and blocks of one address space by page number. Every change passes the indexer, which checks the
/// transition and counts the references to slots. A fork shares the entries of each 2 MiB until one side changes them.
/// </summary>
internal sealed unsafe class PageTable(SlotTable slots, BlockQueues queues, GCHandle owner) : IDisposable
{
    internal const int LeafPages = 1 << LeafShift;

    private const int LeafShift = 9,
        LeafBlocks = LeafPages / PageBlock.Pages;

    private readonly LeafIndex _leaves = new();
    private long _lastNumber = -1;
    private Leaf* _last;

    /// <summary>Pages that are in the process.</summary>
    internal long Local { get; private set; }

    /// <summary>Pages that are anywhere.</summary>
    internal long Used { get; private set; }

    internal PageEntry this[long page]
    {
        get => LeafOf(page) is var leaf && leaf != null ? new(leaf->Entries->Bits[page & (LeafPages - 1)]) : default;
        set
        {
            PageEntry before = this[page];
            if (before == value)
                return;
            Invariant.Check(before.MayBecome(value));
            Leaf* leaf = LeafOf(page);
            if (leaf == null)
                leaf = AddLeaf(page >> LeafShift, (Entries*)NativeMemory.AllocZeroed((nuint)sizeof(Entries)));
            else if (leaf->Entries->Sharers > 0)
                Unshare(leaf);
            Entries* entries = leaf->Entries;
            entries->Bits[page & (LeafPages - 1)] = value.Bits;
            if (value.Slot != before.Slot)
            {
                slots.Share(value.Slot);
                slots.Release(before.Slot);
            }
            if (value.Place == before.Place)
                return;
            Count(entries, before, -1);
            Count(entries, value, 1);
            if (value.IsLocal && !before.IsLocal)
                queues.CountArrival();
            if (value.Place == PagePlace.Resident && BlockOf(page)->Next == null)
                queues.MoveToRecent(BlockOf(page));
            if (entries->Used == 0)
                RemoveLeaf(page >> LeafShift);
        }
    }

    /// <summary>Null if no page of its 2 MiB is used. Valid until a page is cleared.</summary>
    internal PageBlock* BlockOf(long page) =>
        LeafOf(page) is var leaf && leaf != null
            ? (PageBlock*)&leaf->Blocks + (page & (LeafPages - 1)) / PageBlock.Pages
            : null;

    /// <summary>A bit for each page of this one's block that is in a place.</summary>
    internal ulong Find(long page, PagePlace place)
    {
        Leaf* leaf = LeafOf(page);
        if (leaf == null)
            return place == PagePlace.None ? ulong.MaxValue : 0;
        var entries = (PageEntry*)leaf->Entries->Bits + (page & (LeafPages - PageBlock.Pages));
        ulong found = 0;
        for (int i = 0; i < PageBlock.Pages; i++)
            found |= (entries[i].Place == place ? 1UL : 0) << i;
        return found;
    }

    /// <summary>The first page of a range that is in the process; <paramref name="end"/> if there is none.</summary>
    internal long NextLocal(long page, long end) => Next(page, end, localOnly: true);

    /// <summary>The first page of a range that is anywhere; <paramref name="end"/> if there is none.</summary>
    internal long NextUsed(long page, long end) => Next(page, end, localOnly: false);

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
        for (long page = NextUsed(from, end); page < end; page = NextUsed(page + 1, end))
        {
            this[to + page - from] = this[page].AtRest();
            this[page] = default;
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
        for (long number = parent._leaves.Next(0); number >= 0; number = parent._leaves.Next(number + 1))
        {
            long first = number << LeafShift;
            Entries* entries = parent.LeafOf(first)->Entries;
            entries->Sharers++;
            AddLeaf(number, entries);
            for (long page = first; page < first + LeafPages; page += PageBlock.Pages)
            {
                PageBlock* original = parent.BlockOf(page);
                BlockOf(page)->QueuedAt = original->QueuedAt;
                if (original->Next != null)
                    PageBlock.LinkBefore(BlockOf(page), original);
            }
            for (long page = first; entries->InTransit > 0 && page < first + LeafPages; page++)
                this[page] = this[page].AtRest();
        }
    }

    public void Dispose() => Clear(0, long.MaxValue);

    private void Count(Entries* entries, PageEntry entry, int change)
    {
        int local = entry.IsLocal ? change : 0,
            used = entry == default ? 0 : change;
        (entries->Local, entries->Used) = (entries->Local + local, entries->Used + used);
        (Local, Used) = (Local + local, Used + used);
        entries->InTransit += entry.Place is PagePlace.Loading or PagePlace.Moving ? change : 0;
    }

    private long Next(long page, long end, bool localOnly)
    {
        for (long number = _leaves.Next(page >> LeafShift); number >= 0; number = _leaves.Next(number + 1))
        {
            long first = number << LeafShift;
            if (first >= end)
                break;
            Entries* entries = LeafOf(first)->Entries;
            if (localOnly && entries->Local == 0)
                continue;
            for (long i = Math.Max(page - first, 0); i < Math.Min(end - first, LeafPages); i++)
                if (localOnly ? new PageEntry(entries->Bits[i]).IsLocal : entries->Bits[i] != 0)
                    return first + i;
        }
        return end;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Leaf* LeafOf(long page) =>
        page >> LeafShift == _lastNumber ? _last : _last = (Leaf*)_leaves[_lastNumber = page >> LeafShift];

    private Leaf* AddLeaf(long number, Entries* entries)
    {
        var leaf = (Leaf*)NativeMemory.Alloc((nuint)sizeof(Leaf));
        leaf->Entries = entries;
        for (int i = 0; i < LeafBlocks; i++)
            leaf->Blocks[i] = new()
            {
                Owner = owner,
                First = (number << LeafShift) + i * PageBlock.Pages,
                UsedAt = queues.Now,
            };
        _leaves[_lastNumber = number] = (nint)leaf;
        return _last = leaf;
    }

    private void RemoveLeaf(long number)
    {
        Leaf* leaf = LeafOf(number << LeafShift);
        Entries* entries = leaf->Entries;
        (Local, Used) = (Local - entries->Local, Used - entries->Used);
        for (int i = 0; i < LeafBlocks; i++)
            PageBlock.Unlink((PageBlock*)&leaf->Blocks + i);
        NativeMemory.Free(leaf);
        _leaves[number] = 0;
        _last = null;
        if (entries->Sharers-- > 0)
            return;
        for (int i = 0; i < LeafPages; i++)
            slots.Release(new PageEntry(entries->Bits[i]).Slot);
        NativeMemory.Free(entries);
    }

    private void Unshare(Leaf* leaf)
    {
        var copy = (Entries*)NativeMemory.Alloc((nuint)sizeof(Entries));
        *copy = *leaf->Entries;
        copy->Sharers = 0;
        leaf->Entries->Sharers--;
        leaf->Entries = copy;
        for (int i = 0; i < LeafPages; i++)
            slots.Share(new PageEntry(copy->Bits[i]).Slot);
    }

    private struct Leaf
    {
        internal Entries* Entries;
        internal LeafBlockArray Blocks;
    }

    [InlineArray(LeafBlocks)]
    private struct LeafBlockArray
    {
        private PageBlock _first;
    }

    // Holds one reference to each slot, however many tables share it. A shared one has no page in transit.
    private struct Entries
    {
        internal fixed ulong Bits[LeafPages];
        internal int Sharers,
            Local,
            Used,
            InTransit;
    }
}
