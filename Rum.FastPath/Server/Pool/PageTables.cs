using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// The page tables of the extents: trees of at most two levels, which take memory for what was written only. A root of
/// 0 is an empty tree; one without <see cref="WindowLayout.Directory"/> is the leaf of the extent's first pages; with
/// it, a directory of all leaves. Clients may read them meanwhile, see <see cref="WindowLayout"/>: what a published
/// tree leads to only ever grows. Owned by one thread.
/// </summary>
internal sealed unsafe class PageTables : IDisposable
{
    private const int LeavesPerSlot = Layout.PageSize / WindowLayout.LeafBytes;
    private const int UnitsPerSlot = Layout.PageSize / WindowLayout.TableUnit;
    private const int UnitsPerLeaf = WindowLayout.LeafBytes / WindowLayout.TableUnit;

    // What a root can name, in whole blocks.
    private const long SlotsMax = (WindowLayout.Directory / UnitsPerSlot) - SlotArena.SlotsPerBlock;

    private readonly SlotCache _arena;
    private readonly NativeRegion _slabMemory;
    private readonly Slab* _slabs; // by slot, for those that hold leaves
    private readonly byte* _start;
    private long _slotsTaken;
    private uint _partial; // the first slot with room for a leaf, 0: none

    // The free leaves of a slot; a chain of those slots that have any.
    private struct Slab
    {
        public uint Next,
            Previous;
        public ushort Free; // a bit per leaf
    }

    /// <summary>Takes over the cache, of an arena with <see cref="SlotsFor"/> slots.</summary>
    public PageTables(SlotCache arena)
    {
        _arena = arena;
        _slabMemory = new NativeRegion((_arena.Slots + 1) * sizeof(Slab));
        _slabs = (Slab*)_slabMemory.Start;
        _start = _arena.Address(1) - WindowLayout.TableUnit;
    }

    /// <summary>
    /// Slots that the tables of so many pages may need, were each page alone in its extent; address space only.
    /// </summary>
    public static long SlotsFor(long pages) =>
        SlotArena.SlotsFor(Math.Min(pages + (pages / 4) + SlotArena.SlotsPerBlock, SlotsMax));

    /// <summary>The address that roots and directories count from.</summary>
    public byte* Start => _start;

    /// <summary>Bytes that the trees take, each leaf with its share of what its slot can't use.</summary>
    public long Used { get; private set; }

    /// <summary>Bytes in use, in whole slots.</summary>
    public long Bytes => _slotsTaken << Layout.PageShift;

    /// <summary>
    /// The entry of a page of the extent, null: there is none, which reads as zeros that were never written.
    /// </summary>
    public PageEntry* Find(uint root, int page) => PageIndex.Walk(_start, root, page);

    /// <summary>
    /// The first entry from <paramref name="page"/> on, which it moves to it. Null: there is none before
    /// <paramref name="end"/>.
    /// </summary>
    public PageEntry* Next(uint root, ref int page, int end = Layout.PagesPerExtent)
    {
        if (page < end && Find(root, page) is var entry && entry != null)
            return entry;
        if ((root & WindowLayout.Directory) == 0)
            return null;
        uint* directory = DirectoryOf(root);
        for (int number = (page / WindowLayout.PagesPerLeaf) + 1; number * WindowLayout.PagesPerLeaf < end; number++)
        {
            if (directory[number] == 0)
                continue;
            page = number * WindowLayout.PagesPerLeaf;
            return (PageEntry*)At(directory[number]);
        }
        return null;
    }

    /// <summary>How many consecutive pages were never written, from a page of the segment on.</summary>
    public int CountUnwritten(uint root, ulong firstPage, int countMax)
    {
        int first = (int)(firstPage % Layout.PagesPerExtent),
            page = first;
        for (PageEntry* entry; (entry = Next(root, ref page, first + countMax)) != null; page++)
            if (entry->Token != 0)
                return page - first;
        return countMax;
    }

    /// <summary>How many leaves an extent has up to its last one.</summary>
    public int LeavesOf(uint root)
    {
        if ((root & WindowLayout.Directory) == 0)
            return root == 0 ? 0 : 1;
        return new ReadOnlySpan<uint>(DirectoryOf(root), WindowLayout.LeavesPerExtent).LastIndexOfAnyExcept(0u) + 1;
    }

    /// <summary>
    /// The entry of a page of the extent, made where needed, which may change the root. Null: there is no memory for
    /// it.
    /// </summary>
    public PageEntry* Make(ref uint root, int page)
    {
        PageEntry* there = Find(root, page);
        if (there != null)
            return there;
        int number = page / WindowLayout.PagesPerLeaf;
        uint leaf = NewLeaf();
        if (leaf == 0)
            return null;
        if (number == 0 && root == 0)
            root = leaf;
        else if (!TryHang(ref root, number, leaf))
        {
            EndLeaf(leaf);
            return null;
        }
        return (PageEntry*)At(leaf) + (page % WindowLayout.PagesPerLeaf);
    }

    /// <summary>A tree with the same entries; 0: there is no memory for it.</summary>
    public uint Copy(uint root)
    {
        uint copy = 0;
        int page = 0;
        for (PageEntry* leaf; (leaf = Next(root, ref page)) != null; page += WindowLayout.PagesPerLeaf)
        {
            PageEntry* to = Make(ref copy, page);
            if (to == null)
            {
                End(copy);
                return 0;
            }
            Buffer.MemoryCopy(leaf, to, WindowLayout.LeafBytes, WindowLayout.LeafBytes);
        }
        return copy;
    }

    /// <summary>Gives a tree's memory back. Nobody may find it any more.</summary>
    public void End(uint root)
    {
        if (root == 0)
            return;
        if ((root & WindowLayout.Directory) == 0)
        {
            EndLeaf(root);
            return;
        }
        uint* directory = DirectoryOf(root);
        for (int i = 0; i < WindowLayout.LeavesPerExtent; i++)
            if (directory[i] != 0)
                EndLeaf(directory[i]);
        Release(SlotOf(root & ~WindowLayout.Directory));
        Used -= Layout.PageSize;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _arena.Dispose();
        _slabMemory.Dispose();
    }

    private uint Allocate()
    {
        uint slot = _arena.Allocate();
        _slotsTaken += slot == 0 ? 0 : 1;
        return slot;
    }

    private void Release(uint slot)
    {
        _arena.Release(slot);
        _slotsTaken--;
    }

    private byte* At(uint unit) => _start + ((long)unit * WindowLayout.TableUnit);

    private uint* DirectoryOf(uint root) => (uint*)At(root & ~WindowLayout.Directory);

    private static uint SlotOf(uint unit) => ((unit - 1) / UnitsPerSlot) + 1;

    private static uint FirstUnit(uint slot) => ((slot - 1) * UnitsPerSlot) + 1;

    /// <summary>
    /// Puts a leaf into the directory, which is made where there is none. A reader finds it, or not yet, but whole.
    /// </summary>
    private bool TryHang(ref uint root, int number, uint leaf)
    {
        if ((root & WindowLayout.Directory) == 0)
        {
            uint slot = Allocate();
            if (slot == 0)
                return false;
            uint made = FirstUnit(slot) | WindowLayout.Directory;
            new Span<uint>(DirectoryOf(made), WindowLayout.LeavesPerExtent).Clear();
            DirectoryOf(made)[0] = root;
            Used += Layout.PageSize;
            root = made;
        }
        Volatile.Write(ref DirectoryOf(root)[number], leaf);
        return true;
    }

    private uint NewLeaf()
    {
        if (_partial == 0)
        {
            uint fresh = Allocate();
            if (fresh == 0)
                return 0;
            _slabs[fresh] = new Slab { Free = (1 << LeavesPerSlot) - 1 };
            _partial = fresh;
        }
        uint slot = _partial;
        Slab* slab = _slabs + slot;
        int place = System.Numerics.BitOperations.TrailingZeroCount(slab->Free);
        slab->Free &= (ushort)(slab->Free - 1);
        if (slab->Free == 0)
            Unlink(slot);
        uint leaf = FirstUnit(slot) + (uint)(place * UnitsPerLeaf);
        new Span<byte>(At(leaf), WindowLayout.LeafBytes).Clear();
        Used += Layout.PageSize / LeavesPerSlot;
        return leaf;
    }

    private void EndLeaf(uint leaf)
    {
        uint slot = SlotOf(leaf);
        Slab* slab = _slabs + slot;
        int bit = 1 << (int)((leaf - FirstUnit(slot)) / UnitsPerLeaf);
        Invariant.Check((slab->Free & bit) == 0);
        if (slab->Free == 0)
        {
            (slab->Previous, slab->Next) = (0, _partial);
            if (_partial != 0)
                _slabs[_partial].Previous = slot;
            _partial = slot;
        }
        slab->Free |= (ushort)bit;
        Used -= Layout.PageSize / LeavesPerSlot;
        if (slab->Free != (1 << LeavesPerSlot) - 1)
            return;
        Unlink(slot);
        Release(slot);
    }

    private void Unlink(uint slot)
    {
        Slab* slab = _slabs + slot;
        if (slab->Previous != 0)
            _slabs[slab->Previous].Next = slab->Next;
        else
            _partial = slab->Next;
        if (slab->Next != 0)
            _slabs[slab->Next].Previous = slab->Previous;
    }
}
