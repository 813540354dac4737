using System.Numerics;
using System.Runtime.InteropServices;

namespace Rum.Collections;

/// <summary>What a page holds. Part of the stored format.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal struct PageRecord
{
    internal int Page;

    /// <summary>The low half of the number of the commit for which the page was taken.</summary>
    internal uint Epoch;

    /// <summary>A bit for each cell in use; 1 for a bucket; 0 for a free page.</summary>
    internal ulong Used;

    /// <summary>Of a bucket: the first of its tags.</summary>
    internal uint FirstTag;

    /// <summary>Of a bucket.</summary>
    internal ushort Entries;

    /// <summary>Of a bucket: how many leading bits its tags share.</summary>
    internal byte Depth;

    /// <summary>How many cells the page is divided into; 0 for a bucket.</summary>
    internal byte Cells;
}

/// <summary>
/// Hands out the pages and cells of a dictionary's segment. What a commit refers to is held: it is neither changed nor
/// reused until a later commit is on the silos.
/// </summary>
internal sealed class PageMap
{
    internal const int CellsMax = 64;

    private readonly SegmentPages _pages;
    private readonly List<State> _states = [];
    private readonly Stack<int> _free = [];
    private readonly List<int> _changed = [];
    private readonly HashSet<int> _unconfirmed = [];

    // By the number of cells: the pages that have a free one.
    private readonly SortedSet<int>?[] _partial = new SortedSet<int>?[CellsMax + 1];

    /// <param name="pages">The segment.</param>
    /// <param name="end">The pages from here on were never used.</param>
    /// <param name="records">The pages in use, as of the last commit.</param>
    /// <param name="isReserved">Whether a page without a record is in use too.</param>
    internal PageMap(SegmentPages pages, int end, IEnumerable<PageRecord> records, Func<int, bool> isReserved)
    {
        _pages = pages;
        CollectionsMarshal.SetCount(_states, end);
        foreach (PageRecord record in records)
            At(record.Page) = new State { Record = record, Held = record.Used };
        for (int page = end - 1; page >= 0; page--)
            if (!isReserved(page))
                File(page);
    }

    internal int End => _states.Count;

    /// <summary>Pages with a change that no commit has.</summary>
    internal int Changed => _changed.Count;

    /// <summary>Whether a commit has anything to do.</summary>
    internal bool IsDirty => _changed.Count > 0 || _unconfirmed.Count > 0;

    internal IEnumerable<PageRecord> InUse => _states.Select(static it => it.Record).Where(static it => it.Used != 0);

    internal ref readonly PageRecord this[int page] => ref At(page).Record;

    internal bool IsHeld(int page) => At(page).Held != 0;

    /// <summary>Makes sure that so many pages can be taken. It may throw, and then nothing has changed.</summary>
    internal void Reserve(long pages) => _pages.Ensure(End + pages - _free.Count);

    /// <summary>A reserved page, without a record.</summary>
    internal int Take()
    {
        if (_free.TryPop(out int page))
            return page;
        _states.Add(default);
        return End - 1;
    }

    /// <summary>Of <see cref="Take"/>.</summary>
    internal void Return(int page) => _free.Push(page);

    /// <summary>The record of a page, to be changed.</summary>
    internal ref PageRecord Change(int page)
    {
        ref State state = ref At(page);
        if (!state.IsChanged)
            _changed.Add(page);
        state.IsChanged = true;
        state.Record.Page = page;
        return ref state.Record;
    }

    /// <summary>A free cell in a page of so many cells. One page must be reserved.</summary>
    internal (int Page, int Cell) TakeCell(int cells, uint epoch)
    {
        SortedSet<int> partial = _partial[cells] ??= [];
        if (partial.Count == 0)
        {
            int fresh = Take();
            _pages.Stamp(fresh, 0);
            Change(fresh) = new PageRecord
            {
                Page = fresh,
                Epoch = epoch,
                Cells = (byte)cells,
            };
            partial.Add(fresh);
        }
        int page = partial.Min,
            cell = BitOperations.TrailingZeroCount(FreeCells(page));
        Change(page).Used |= 1UL << cell;
        if (FreeCells(page) == 0)
            partial.Remove(page);
        return (page, cell);
    }

    /// <summary>Frees a cell, or a bucket as its cell 0.</summary>
    internal void Free(int page, int cell = 0)
    {
        Change(page).Used &= ~(1UL << cell);
        File(page);
    }

    internal void FreeAll()
    {
        for (int page = 0; page < End; page++)
        {
            if (this[page].Used == 0)
                continue;
            Change(page).Used = 0;
            File(page);
        }
    }

    /// <summary>Begins a commit: holds all that is in use, and returns the records that have changed.</summary>
    internal PageRecord[] Seal()
    {
        PageRecord[] records = [.. _changed.Select(page => this[page])];
        foreach (int page in _changed)
        {
            ref State state = ref At(page);
            (state.IsChanged, state.Sealed) = (false, state.Record.Used);
            state.Held |= state.Sealed;
            if (state.Held != 0)
                _unconfirmed.Add(page);
        }
        _changed.Clear();
        return records;
    }

    /// <summary>The commit of the last <see cref="Seal"/> is on the silos.</summary>
    internal void Confirm()
    {
        foreach (int page in _unconfirmed)
        {
            At(page).Held = At(page).Sealed;
            File(page);
        }
        _unconfirmed.Clear();
    }

    private ref State At(int page) => ref CollectionsMarshal.AsSpan(_states)[page];

    private ulong FreeCells(int page) =>
        this[page].Cells == 0
            ? 0
            : ~(this[page].Used | At(page).Held) & ulong.MaxValue >> (CellsMax - this[page].Cells);

    // Lists a page that was in use where its free part can be found.
    private void File(int page)
    {
        int cells = this[page].Cells;
        if (this[page].Used == 0 && !IsHeld(page))
        {
            _partial[cells]?.Remove(page);
            _free.Push(page);
        }
        else if (FreeCells(page) != 0)
            (_partial[cells] ??= []).Add(page);
    }

    private struct State
    {
        internal PageRecord Record;
        internal ulong Held;

        /// <summary>What was in use at the last seal.</summary>
        internal ulong Sealed;
        internal bool IsChanged;
    }
}
