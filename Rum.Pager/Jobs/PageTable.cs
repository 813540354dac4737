using System.Runtime.InteropServices;

namespace Rum.Pager.Jobs;

/// <summary>
/// The entries of one address space by page number. Only the 2 MiB ranges that have any take memory, so a reservation
/// costs nothing.
/// </summary>
internal sealed unsafe class PageTable(SlotTable slots) : IDisposable
{
    internal const int LeafPages = 1 << LeafShift;

    private const int LeafShift = 9;

    // Sorted by number.
    private readonly List<Leaf> _leaves = [];
    private int _last;

    /// <summary>Pages that are in the process.</summary>
    internal long Local { get; private set; }

    /// <summary>Pages that are anywhere.</summary>
    internal long Used { get; private set; }

    private Span<Leaf> Leaves => CollectionsMarshal.AsSpan(_leaves);

    /// <summary>Setting an entry changes no slot's references.</summary>
    internal PageEntry this[long page]
    {
        get => Find(page) is >= 0 and var at ? Leaves[at].Entries[page & (LeafPages - 1)] : default;
        set
        {
            int at = Find(page);
            if (at < 0 && value == default)
                return;
            if (at < 0)
                _leaves.Insert(at = ~at, new Leaf(page >> LeafShift));
            ref Leaf leaf = ref Leaves[at];
            ref PageEntry entry = ref leaf.Entries[page & (LeafPages - 1)];
            int local = (value.IsLocal ? 1 : 0) - (entry.IsLocal ? 1 : 0),
                used = (value == default ? 0 : 1) - (entry == default ? 0 : 1);
            entry = value;
            (leaf.Local, leaf.Used) = (leaf.Local + local, leaf.Used + used);
            (Local, Used) = (Local + local, Used + used);
            if (leaf.Used > 0)
                return;
            NativeMemory.Free(leaf.Entries);
            _leaves.RemoveAt(at);
        }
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
            slots.Release(this[page].Slot);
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

    /// <summary>The table of a forked child, which shares this one's slots.</summary>
    internal PageTable Fork()
    {
        var child = new PageTable(slots) { Local = Local, Used = Used };
        foreach (Leaf leaf in Leaves)
        {
            var copy = new Leaf(leaf.Number) { Local = leaf.Local, Used = leaf.Used };
            for (int i = 0; i < LeafPages; i++)
            {
                copy.Entries[i] = leaf.Entries[i].AtRest();
                slots.Share(leaf.Entries[i].Slot);
            }
            child._leaves.Add(copy);
        }
        return child;
    }

    public void Dispose()
    {
        foreach (Leaf leaf in Leaves)
        {
            for (int i = 0; i < LeafPages; i++)
                slots.Release(leaf.Entries[i].Slot);
            NativeMemory.Free(leaf.Entries);
        }
        _leaves.Clear();
        (Local, Used) = (0, 0);
    }

    private long Next(long page, long end, bool localOnly)
    {
        int found = Find(page);
        Span<Leaf> leaves = Leaves;
        for (int at = found < 0 ? ~found : found; at < leaves.Length; at++)
        {
            long first = leaves[at].Number << LeafShift;
            if (first >= end)
                break;
            if (localOnly && leaves[at].Local == 0)
                continue;
            PageEntry* entries = leaves[at].Entries;
            for (long i = Math.Max(page - first, 0); i < LeafPages; i++)
                if (localOnly ? entries[i].IsLocal : entries[i] != default)
                    return Math.Min(first + i, end);
        }
        return end;
    }

    /// <summary>The index of a page's leaf, or the complement of where it belongs.</summary>
    private int Find(long page)
    {
        long number = page >> LeafShift;
        Span<Leaf> leaves = Leaves;
        if (_last < leaves.Length && leaves[_last].Number == number)
            return _last;
        int low = 0,
            high = leaves.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (leaves[middle].Number == number)
                return _last = middle;
            if (leaves[middle].Number < number)
                low = middle + 1;
            else
                high = middle;
        }
        return ~low;
    }

    private struct Leaf(long number)
    {
        internal readonly long Number = number;
        internal readonly PageEntry* Entries = (PageEntry*)NativeMemory.AllocZeroed(LeafPages, sizeof(ulong));
        internal int Local;
        internal int Used;
    }
}
