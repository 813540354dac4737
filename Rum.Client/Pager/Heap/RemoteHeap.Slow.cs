using System.Runtime.CompilerServices;
using System.Threading;
using Rum.Core;

namespace Rum.Pager.Heap;

// Everything off the fast path: page runs, refills, wrong pointers, upkeep, statistics.
internal sealed unsafe partial class RemoteHeap
{
    private long _runPages;
    private long _runAllocations;
    private long _runFrees;
    private long _badPointers;
    private long _discardedIdle;
    private volatile RumError _revoked;

    /// <summary>
    /// The space is gone: every allocation and free from now on ends with <paramref name="why"/>, also those that the
    /// books alone could serve. Any thread.
    /// </summary>
    public void Revoke(RumError why)
    {
        _revoked = why;
        // So that no thread takes the fast path any more. What is in the caches is lost with the space.
        lock (Caches)
        {
            foreach (nint each in Caches)
            {
                var cache = (ThreadCache*)each;
                if (cache->HeapId == _id)
                    Volatile.Write(ref cache->HeapId, 0);
            }
        }
    }

    /// <summary>
    /// Allocates a small object out of what the heap has; OutOfMemory where a silo would have to be asked, or for a
    /// large one.
    /// </summary>
    public RumError AllocateAtHand(nuint size, out nint address)
    {
        address = 0;
        if (_revoked != RumError.None)
            return _revoked;
        if (size - 1 >= SizeClasses.MaxSmall)
            return RumError.OutOfMemory;
        int sizeClass = SizeClasses.Of(size);
        ClassCache* of = ThreadCache.Classes(Bind()) + sizeClass;
        RumError error = of->Count > 0 ? RumError.None : _classes[sizeClass].Refill(of, 1, atHand: true);
        if (error == RumError.None)
            address = TakeTop(of);
        return error;
    }

    private static nint TakeTop(ClassCache* of)
    {
        CachedObject top = of->Entries[--of->Count];
        of->Allocated++;
        *top.State = ObjectState.Used;
        return top.Address;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private RumError AllocateSlowly(nuint size, out nint address)
    {
        address = 0;
        if (size == 0 || size > (ulong)Layout.MaxSegmentSize)
            return RumError.InvalidArgument;
        if (_revoked != RumError.None)
            return _revoked;
        if (size > SizeClasses.MaxSmall)
            return AllocateRun(Layout.PagesFor((long)size), 1, out address, out _);

        ThreadCache* cache = Bind();
        int sizeClass = SizeClasses.Of(size);
        ClassCache* of = ThreadCache.Classes(cache) + sizeClass;
        if (of->Count == 0)
        {
            int batch = of->Batch;
            RumError error = _classes[sizeClass].Refill(of, batch);
            if (error == RumError.OutOfMemory)
            {
                // What threads that ended had, and what idles in slabs, may make room.
                Maintain(all: true);
                error = _classes[sizeClass].Refill(of, 1);
            }
            if (error != RumError.None)
                return error;
            of->Batch = Math.Min(batch * 2, of->Capacity / 2);
            Reverse(of);
        }
        address = TakeTop(of);
        return RumError.None;
    }

    /// <summary>So that the lowest address goes out first: neighbours in time become neighbours in memory.</summary>
    private static void Reverse(ClassCache* of) => new Span<CachedObject>(of->Entries, of->Count).Reverse();

    private RumError AllocateRun(long pages, long alignPages, out nint address, out bool zero)
    {
        (address, zero) = (0, false);
        if (_revoked != RumError.None)
            return _revoked;
        RumError error = _pages.TakeRun(pages, alignPages, out address, out zero);
        if (error == RumError.OutOfMemory)
        {
            Maintain(all: true);
            error = _pages.TakeRun(pages, alignPages, out address, out zero);
        }
        if (error != RumError.None)
            return error;
        Interlocked.Add(ref _runPages, pages);
        Interlocked.Increment(ref _runAllocations);
        return RumError.None;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private RumError FreeSlowly(nint address)
    {
        if (Owns(address))
        {
            if (_revoked != RumError.None)
                return _revoked;
            ThreadCache* cache = t_cache;
            if (cache == null || cache->HeapId != _id)
            {
                // A thread that never allocated here: give it a cache and take the fast path.
                Bind();
                return Free(address);
            }
            nuint covered = CoveredBytes;
            if (cache->Covered < covered)
            {
                // The heap has grown since this thread last looked.
                cache->Covered = covered;
                return Free(address);
            }
            if (_pages.ReturnRun(address, out long pages) == RumError.None)
            {
                Interlocked.Add(ref _runPages, -pages);
                Interlocked.Increment(ref _runFrees);
                Tidy();
                return RumError.None;
            }
        }
        Interlocked.Increment(ref _badPointers);
        return RumError.BadPointer;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void ReturnHalf(ClassCache* of, int sizeClass)
    {
        SlabClass slabs = _classes[sizeClass];
        slabs.Return(of, of->Capacity / 2);
        Tidy(IsUntidy(sizeClass));
    }

    private bool IsUntidy(int sizeClass) =>
        _classes[sizeClass].IdlePages
        > Math.Max(IdlePagesMin, _classes[sizeClass].Slabs * SizeClasses.SlabPages(sizeClass) / 8);

    /// <summary>
    /// Drops free pages when there are many. That waits for the silos, so whoever frees leaves it to others if it can.
    /// </summary>
    private void Tidy(bool idle = false)
    {
        if (!idle && !_pages.IsUntidy(all: false))
            return;
        if (TidyLater is { } later)
            later();
        else
            Maintain(all: false);
    }

    /// <summary>Has <see cref="Maintain"/> called soon by another thread.</summary>
    internal Action? TidyLater { get; set; }

    /// <summary>
    /// Idle pages of a class that may keep old bytes (1 MiB), unless that is less than an eighth of its pages.
    /// </summary>
    private const int IdlePagesMin = 256;

    private readonly Lock _discarding = new();

    private void DiscardIdle(SlabClass slabs, bool all)
    {
        // One thread at a time is enough; the others go on, unless they need what that one is dropping.
        // The pager reports a discard that stalls, and applies the fault timeout to it.
        if (!_discarding.TryEnter(all ? Timeout.Infinite : 0))
            return;
        try
        {
            Interlocked.Add(ref _discardedIdle, slabs.DiscardIdle(_space, all) << Layout.PageShift);
        }
        finally
        {
            _discarding.Exit();
        }
    }

    /// <summary>
    /// Upkeep: takes back the caches of threads that ended and drops free pages where there are many; with
    /// <paramref name="all"/> every free page, and gives back every free extent that may go. To be called now and then,
    /// and with <paramref name="all"/> when the program has been quiet.
    /// </summary>
    public void Maintain(bool all)
    {
        if (_revoked != RumError.None)
            return;
        ReapCaches();
        for (int i = 0; i < _classes.Length; i++)
        {
            if (all ? _classes[i].Slabs > 0 : IsUntidy(i))
                DiscardIdle(_classes[i], all);
        }
        _pages.Trim(all);
    }

    /// <summary>Counters and gauges as of now.</summary>
    public HeapStatistics Statistics
    {
        get
        {
            var statistics = new HeapStatistics
            {
                Allocations = Volatile.Read(ref _runAllocations),
                Frees = Volatile.Read(ref _runFrees),
                LiveBytes = Volatile.Read(ref _runPages) << Layout.PageShift,
                DiscardedBytes = Volatile.Read(ref _discardedIdle),
                BadPointers = Volatile.Read(ref _badPointers),
            };
            for (int i = 0; i < _classes.Length; i++)
            {
                statistics.SlabBytes += _classes[i].Slabs * SizeClasses.SlabPages(i) << Layout.PageShift;
            }
            DescribeCaches(statistics);
            _pages.Describe(statistics);
            return statistics;
        }
    }
}
