using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// The part of a region that its engines and application threads share. The tables reach only as far as its pages ever
/// did. Users keep the tables and the mapping from going, and holds keep single pages from being taken. Both are
/// counters that the application raises before it looks, while an engine says what it is about to do before it looks at
/// them: of two who meet at least one sees the other.
/// </summary>
internal sealed unsafe class SharedRegion
{
    internal const int ChunkShift = 9;
    internal const int ChunkPages = 1 << ChunkShift;

    // leaving: first page
    // << LeavingShift | count, with Deciding while the pager looks which of them are held. A run never exceeds an
    // extent, a segment never 2^32 pages.
    private const int LeavingShift = 24;
    private const long Deciding = 1L << (LeavingShift - 1);
    private const long LeavingMask = Deciding - 1;

    // Each lane's mark has cache lines of its own.
    private const int LeavingStride = 16;

    // holds of the last page ... of the first | live | far | word of the first page ... of the last: what is used is
    // one piece in the middle.
    private readonly byte* _table;
    private readonly long _tableBytes;
    private readonly IPageMapper _mapper;
    private readonly nint _address;
    private readonly int _lanes;
    private readonly Lock _lock = new();

    // Of page p at -p.
    private readonly int* _holds;
    private readonly long[] _leaving;
    private int _users;
    private int _closing;
    private int _everHeld;
    private int _pinnedHere;

    // The engines that have the region open, and those that still use its tables.
    private int _open = 1;
    private int _referenced = 1;

    internal SharedRegion(IPageMapper mapper, nint address, long reservedBytes, int lanes)
    {
        (_mapper, _address, _lanes) = (mapper, address, lanes);
        _leaving = new long[((lanes - 1) * LeavingStride) + 1];
        long chunks = (reservedBytes >> Layout.PageShift >> ChunkShift) + 1;
        long holdBytes = (chunks << ChunkShift) * sizeof(int),
            countBytes = chunks * sizeof(ulong);
        _tableBytes = holdBytes + countBytes + (chunks << ChunkShift) * sizeof(ulong);
        _table = (byte*)mapper.OpenTable(_tableBytes);
        _holds = (int*)(_table + holdBytes) - 1;
        Live = (ushort*)(_table + holdBytes);
        Far = Live + chunks;
        Words = (ulong*)(_table + holdBytes + countBytes);
    }

    /// <summary>The <see cref="PageWord"/> of each page. Only the page's engine writes it.</summary>
    internal ulong* Words { get; }

    /// <summary>For each chunk, its pages that are not absent.</summary>
    internal ushort* Live { get; }

    /// <summary>For each chunk, its pages that a silo may hold.</summary>
    internal ushort* Far { get; }

    /// <summary>Whether an engine has found that the segment has another writer.</summary>
    internal bool IsFenced { get; set; }

    /// <summary>
    /// Makes the tables as long as so many pages need; before there are so many. False: there is no memory for that.
    /// </summary>
    internal bool Cover(long pages)
    {
        // Whole chunks: sweeps read on to the end of one.
        long words = pages + ChunkPages - 1 & -ChunkPages;
        byte* first = (byte*)(_holds + 1 - pages);
        return _table != null && _mapper.UseTable(first, (byte*)(Words + words) - first);
    }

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
        if (Interlocked.Decrement(ref _referenced) == 0 && _table != null)
            _mapper.CloseTable(_table, _tableBytes);
    }

    internal int LaneOf(long page) => _lanes == 1 ? 0 : LaneSet.LaneOf(_address, page, _lanes);

    /// <summary>Counts pages that are pinned by <see cref="IResidentAccess.TryPin"/>, as often as they are.</summary>
    internal void CountTriedPins(int change) => Interlocked.Add(ref _pinnedHere, change);

    /// <summary>Returns that count, and clears it.</summary>
    internal int TakeTriedPins() => Interlocked.Exchange(ref _pinnedHere, 0);

    /// <summary>Application: enters; false when the region is going. Pairs with <see cref="TryEndUsers"/>.</summary>
    internal bool TryUse()
    {
        Interlocked.Increment(ref _users);
        if (Volatile.Read(ref _closing) == 0)
            return true;
        EndUse();
        return false;
    }

    internal void EndUse() => Interlocked.Decrement(ref _users);

    /// <summary>
    /// Pager: lets nobody in any more and waits for those inside, who never block. False: one is still there after the
    /// bound.
    /// </summary>
    internal bool TryEndUsers(long boundNs)
    {
        Volatile.Write(ref _closing, 1);
        Interlocked.MemoryBarrier();
        if (Volatile.Read(ref _users) == 0)
            return true;
        long start = Environment.TickCount64;
        while (Volatile.Read(ref _users) != 0)
        {
            if (Environment.TickCount64 - start > boundNs / 1_000_000)
                return false;
            Thread.Yield();
        }

        return true;
    }

    /// <summary>Application: holds a range when all of it is resident. Pairs with <see cref="Leave"/>.</summary>
    internal bool TryHold(long first, long end)
    {
        if (Volatile.Read(ref _everHeld) == 0)
            Interlocked.Exchange(ref _everHeld, 1);
        for (long page = first; page < end; page++)
        {
            // A full barrier: the hold is seen before the two reads. The mark is read before the word, since the pager
            // clears it after the word changed.
            Interlocked.Increment(ref _holds[-page]);
            long leaving = Decided(page);
            long start = leaving >> LeavingShift;
            bool taken = page >= start && page - start < (leaving & LeavingMask);
            if (!taken && new PageWord(Volatile.Read(ref Words[page])).State == PageState.Present)
                continue;
            EndHold(first, page + 1);
            return false;
        }

        return true;
    }

    // Who holds a page already is told that it stays, though its neighbours go. The pager looks at some counters
    // meanwhile, no more.
    private long Decided(long page)
    {
        long leaving;
        var wait = new SpinWait();
        while (((leaving = Volatile.Read(ref LeavingOf(page))) & Deciding) != 0)
            wait.SpinOnce(sleep1Threshold: -1);
        return leaving;
    }

    /// <summary>Pager: holds a range that is resident, on behalf of an application.</summary>
    internal void Hold(long first, long end)
    {
        Volatile.Write(ref _everHeld, 1);
        for (long page = first; page < end; page++)
            Interlocked.Increment(ref _holds[-page]);
    }

    internal void EndHold(long first, long end)
    {
        for (long page = first; page < end; page++)
            Interlocked.Decrement(ref _holds[-page]);
    }

    /// <summary>
    /// Pager: whether an application holds the page, as far as one can see without announcing anything.
    /// </summary>
    internal bool IsHeld(long page) => Volatile.Read(ref _everHeld) != 0 && Volatile.Read(ref _holds[-page]) != 0;

    /// <summary>
    /// Pager: announces that it takes a run of pages; returns how many of its front nobody holds. <see cref="Left"/>
    /// follows.
    /// </summary>
    internal int Leave(long page, int count)
    {
        Volatile.Write(ref LeavingOf(page), page << LeavingShift | Deciding | (long)count);
        Interlocked.MemoryBarrier();
        int free = count;
        if (Volatile.Read(ref _everHeld) != 0)
        {
            free = 0;
            while (free < count && Volatile.Read(ref _holds[-page - free]) == 0)
                free++;
        }

        Volatile.Write(ref LeavingOf(page), page << LeavingShift | (long)free);
        return free;
    }

    /// <summary>Pager: the words say now where the pages are.</summary>
    internal void Left(long page) => Volatile.Write(ref LeavingOf(page), 0);

    private ref long LeavingOf(long page) => ref _leaving[LaneOf(page) * LeavingStride];
}
