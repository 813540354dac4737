using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// The part of a region that its engines and application threads share. The tables reach only as far as its pages ever
/// did. Users keep the tables and the mapping from going, and holds and pins keep single pages from being taken.
/// </summary>
/// <remarks>
/// Each page has a word that changes atomically, so a page is either held by a thread or claimed by its engine:
/// <code>
/// | 63 present | 62 draining | 61..54 pins by commands | 53..24 pins by threads | 23..0 holds |
/// </code>
/// </remarks>
internal sealed unsafe class SharedRegion
{
    internal const int PinsMax = 255;

    private const int PinShift = 54;
    private const long ThreadPin = 1L << 24,
        CommandPin = 1L << PinShift,
        Draining = CommandPin * (PinsMax + 1),
        Present = Draining << 1,
        AnyPin = Draining - ThreadPin;

    // A byte for each chunk that says whether its leaf is in use, and then the chunks.
    private readonly byte* _table;
    private readonly Chunk* _chunks;
    private readonly long _tableBytes;

    // A table of one chunk is not worth the two mappings that a sparse one takes.
    private readonly bool _isSparse;
    private readonly IPageMapper _mapper;
    private readonly nint _address;
    private readonly int _lanes;
    private readonly Lock _lock = new();
    private int _covered;
    private int _users;
    private int _closing;
    private bool _hasViews;
    private int _pinnedHere;

    // The engines that have the region open, and those that still use its tables.
    private int _open = 1;
    private int _referenced = 1;

    internal SharedRegion(IPageMapper mapper, nint address, long reservedBytes, int lanes)
    {
        (_mapper, _address, _lanes) = (mapper, address, lanes);
        long chunks = ChunksFor(reservedBytes >> Layout.PageShift),
            useBytes = (chunks + 63) & -64;
        _tableBytes = useBytes + chunks * sizeof(Chunk);
        _isSparse = chunks > 1;
        _table = (byte*)(_isSparse ? mapper.OpenTable(_tableBytes) : TryAllocate(_tableBytes));
        _chunks = (Chunk*)(_table + useBytes);
    }

    /// <summary>Whether each leaf is in use. Only its engine changes that.</summary>
    internal Span<bool> LeafUses => new(_table, _covered);

    /// <summary>Whether an engine has found that the segment has another writer.</summary>
    internal bool IsFenced { get; set; }

    /// <summary>
    /// Makes the tables as long as so many pages need; before there are so many. False: there is no memory for that.
    /// </summary>
    internal bool Cover(long pages)
    {
        if (_table == null || _isSparse && !_mapper.UseTable(_table, (byte*)(_chunks + ChunksFor(pages)) - _table))
            return false;
        _covered = Math.Max(_covered, ChunksFor(pages));
        return true;
    }

    internal PageLeaf* LeafOf(long number) => &_chunks[number].Leaf;

    internal LeafEntries* EntriesOf(long number) => &_chunks[number].Entries;

    /// <summary>Counts one more engine. False: all have closed the region.</summary>
    internal bool TryAttach()
    {
        lock (_lock)
        {
            if (_open == 0)
                return false;
            _open++;
            Interlocked.Increment(ref _referenced);
            return true;
        }
    }

    /// <summary>An engine has closed the region. True for the last, which unmaps it.</summary>
    internal bool Detach()
    {
        lock (_lock)
            return --_open == 0;
    }

    /// <summary>An engine no longer uses the tables. They go with the last.</summary>
    internal void Release()
    {
        if (Interlocked.Decrement(ref _referenced) != 0 || _table == null)
            return;
        if (_isSparse)
            _mapper.CloseTable(_table, _tableBytes);
        else
            NativeMemory.Free(_table);
    }

    internal int LaneOf(long page) => _lanes == 1 ? 0 : LaneSet.LaneOf(_address, page, _lanes);

    /// <summary>Counts the pages that it has of the budget for pins.</summary>
    internal void CountPinned(int change) => Interlocked.Add(ref _pinnedHere, change);

    /// <summary>Returns that count, and clears it.</summary>
    internal int TakePinned() => Interlocked.Exchange(ref _pinnedHere, 0);

    /// <summary>Application: enters; false when the region is going. Pairs with <see cref="EndUsers"/>.</summary>
    internal bool TryUse()
    {
        Interlocked.Increment(ref _users);
        if (Volatile.Read(ref _closing) == 0)
            return true;
        EndUse();
        return false;
    }

    internal void EndUse() => Interlocked.Decrement(ref _users);

    /// <summary>Pager: lets nobody in any more, and waits up to a bound for those inside, who never block.</summary>
    internal void EndUsers(long boundNs)
    {
        Interlocked.Exchange(ref _closing, 1);
        long untilMs = Environment.TickCount64 + boundNs / 1_000_000;
        while (Volatile.Read(ref _users) != 0 && Environment.TickCount64 <= untilMs)
            Thread.Yield();
        EndViews(untilMs);
    }

    /// <summary>Application, as a user. See <see cref="ValueCopies"/>.</summary>
    internal ValueView OpenView()
    {
        Interlocked.Exchange(ref _hasViews, true);
        return ValueCopies.ViewOf(_address, _chunks->Words, sizeof(Chunk));
    }

    /// <summary>Ends its views, and waits for the copies that are under way.</summary>
    internal void EndViews(long untilMs = long.MaxValue)
    {
        if (Volatile.Read(ref _hasViews))
            ValueCopies.EndViews(_address, (long)_covered << PageTable.LeafShift << Layout.PageShift, untilMs);
    }

    /// <summary>Holds a range if all of it is present, and none of it is being drained.</summary>
    internal bool TryHold(long first, long end)
    {
        for (long page = first; page < end; page++)
        {
            if ((Interlocked.Increment(ref WordOf(page)) & (Present | Draining)) == Present)
                continue;
            EndHold(first, page + 1);
            return false;
        }

        return true;
    }

    /// <summary>Pager: holds a range that is present and pinned.</summary>
    internal void Hold(long first, long end)
    {
        for (long page = first; page < end; page++)
            Invariant.Check((Interlocked.Increment(ref WordOf(page)) & Present) != 0);
    }

    internal void EndHold(long first, long end)
    {
        for (long page = first; page < end; page++)
            Interlocked.Decrement(ref WordOf(page));
    }

    /// <summary>Whether a page is held or pinned just now.</summary>
    internal bool IsKept(long page) => (Volatile.Read(ref WordOf(page)) & ~(Present | Draining)) != 0;

    /// <summary>Pager: a present page takes no new holds or pins, until this is undone or it is claimed.</summary>
    internal void SetDraining(long page, bool on) =>
        _ = on ? Interlocked.Or(ref WordOf(page), Draining) : Interlocked.And(ref WordOf(page), ~Draining);

    internal bool IsDraining(long first, long end)
    {
        while (first < end && (WordOf(first) & Draining) == 0)
            first++;
        return first < end;
    }

    internal int PinsOf(long page) => (int)(WordOf(page) >> PinShift & PinsMax);

    /// <summary>Pager. This and the next two return by how much the number of pinned pages has changed.</summary>
    internal int AddPins(long first, long end, int change) => Add(first, end, change * CommandPin);

    /// <summary>Application: turns a hold into a pin.</summary>
    internal int PinHeld(long first, long end) => Add(first, end, ThreadPin - 1);

    /// <summary>Application: ends such a pin.</summary>
    internal int Unpin(long first, long end) => Add(first, end, -ThreadPin);

    /// <summary>Pager: pages are mapped, and may be held from now on.</summary>
    internal void MarkPresent(long page, int count)
    {
        for (int i = 0; i < count; i++)
            Interlocked.Or(ref WordOf(page + i), Present);
    }

    /// <summary>Pager: ends the presence of a page, unless it is held or pinned.</summary>
    internal bool TryClaim(long page)
    {
        long unused = Present | WordOf(page) & Draining;
        if (Interlocked.CompareExchange(ref WordOf(page), 0, unused) != unused)
            return false;
        nint address = _address + (nint)(page << Layout.PageShift);
        if (!Volatile.Read(ref _hasViews) || !ValueCopies.AreWithin(address, Layout.PageSize))
            return true;
        Interlocked.Or(ref WordOf(page), unused);
        return false;
    }

    private static void* TryAllocate(long bytes)
    {
        try
        {
            return NativeMemory.AllocZeroed((nuint)bytes);
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
    }

    private static int ChunksFor(long pages) => (int)((pages + PageTable.LeafPages - 1) >> PageTable.LeafShift);

    private int Add(long first, long end, long change)
    {
        int pinned = 0;
        for (long page = first; page < end; page++)
        {
            long word = Interlocked.Add(ref WordOf(page), change);
            pinned += Math.Sign(word & AnyPin) - Math.Sign((word - change) & AnyPin);
        }

        return pinned;
    }

    private ref long WordOf(long page) =>
        ref _chunks[page >> PageTable.LeafShift].Words[page & (PageTable.LeafPages - 1)];

    private struct Chunk
    {
        internal PageLeaf Leaf;
        internal LeafEntries Entries;
        internal fixed long Words[PageTable.LeafPages];
    }
}
