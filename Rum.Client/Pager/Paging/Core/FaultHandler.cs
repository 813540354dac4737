using System.Numerics;
using Rum.Core.Cache;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>Brings pages into the address spaces: for faults, ahead of them, and when a program asks.</summary>
internal sealed unsafe class FaultHandler(
    CacheRoom room,
    EvictionPolicy policy,
    ScanTable scans,
    FetchLimits limits,
    PageReader reader,
    BatchEvictor evictor,
    PagerCounts counts,
    CoreOptions options
)
{
    private const int WaitingMax = 4096,
        SharedPagesAtOnce = 16,
        CachePart = 32;

    // A fault waits no longer for its scan while no other waiting scan goes on either: an unresponsive silo may hold
    // all that the scans need.
    private const long ScanWaitNs = 20_000_000;

    private readonly ReadAhead _readAhead = new(policy, scans, options.Neighbors);
    private readonly FarGuesses _guesses = new(options.Successors);
    private readonly Queue<Fault> _waiting = new(WaitingMax);

    // Pages brought ahead of scans, weighted by the pager's own work for them.
    private long _effort;

    // When a scan last brought a block that a thread waited for.
    private long _caughtUpNs;

    /// <summary>Faults that wait for room, or for a change of the mappings or a batch to end.</summary>
    internal int Waiting => _waiting.Count;

    /// <summary>The first of those.</summary>
    internal Fault Oldest => _waiting.Peek();

    private int Wanted =>
        (int)Math.Max(Math.Min(room.Size / CachePart, Math.Min(options.WindowPages, PageBlock.Pages)), 1);

    private int Most =>
        room.Available >= Wanted ? Wanted
        : evictor.IsWorthAwaiting ? 0
        : (int)room.Available;

    /// <summary>
    /// Queues a fault, because changes of the mappings that were read with it come first. False: too many wait, and the
    /// thread must fault again.
    /// </summary>
    internal bool TryAdd(in Fault fault)
    {
        if (_waiting.Count == WaitingMax)
            return false;
        _waiting.Enqueue(fault);
        limits.Faulted(Waiting + reader.Waiting);
        return true;
    }

    /// <summary>Ends the wait of <see cref="Oldest"/> with SIGBUS.</summary>
    internal void GiveUpOldest()
    {
        Fault fault = _waiting.Dequeue();
        fault.Space.Memory.Poison(fault.Page);
    }

    /// <summary>Resolves the faults that can be, or begins their fetches. Returns whether there were any.</summary>
    internal bool Resolve(long nowNs)
    {
        int before = _waiting.Count;
        for (int left = before; left > 0; left--)
        {
            Fault fault = _waiting.Dequeue();
            if (!fault.Space.IsGone && !TryResolve(fault, nowNs))
                _waiting.Enqueue(fault);
        }

        return _waiting.Count < before;
    }

    /// <summary>Brings the next blocks of scans, if that leaves room for a fault.</summary>
    internal bool WorkAhead()
    {
        if (!scans.HasDue)
            return false;
        evictor.Expect(PageBlock.Pages);
        // Blocks that lack only their probes are requested together.
        int blocks = 0;
        for (
            long end = _effort + room.AheadBlocks * PageBlock.Pages - PageBlock.Pages / 2;
            _effort < end && scans.HasDue;
            blocks++
        )
            if (
                room.Free <= PageBlock.Pages + room.Reserve / 6
                || reader.AheadPagesMax < PageBlock.Pages
                || !TryBringBlock()
            )
                break;
        return blocks > 0;
    }

    /// <summary>Fetches the remote pages of a set that the program will use soon. Returns those left over.</summary>
    internal PageSet Announce(AddressSpace space, PageSet pages)
    {
        PageSet remote = space.Find(pages, PagePlace.Remote),
            taken = TakeFront(remote, Math.Min(reader.AheadPagesMax, room.Free - 1));
        if (taken.Bits == 0)
            return remote;
        policy.Announced(space.Table, taken);
        reader.Begin(space, taken);
        counts.Prefetched += taken.Count;
        return remote with { Bits = remote.Bits & ~taken.Bits };
    }

    /// <summary>Brings the pages of a set that a pin waits for. False: not all of them are on their way yet.</summary>
    /// <param name="continues">The pin begins where a recent one ended.</param>
    internal bool TryBring(AddressSpace space, PageSet pages, bool continues, long sinceNs, long nowNs)
    {
        bool isScan = continues || scans.Covers(space, pages.First);
        if (isScan && !TryScan(space, pages, nowNs) && MayWaitForScan(sinceNs, nowNs))
            return false;
        PageSet unused = space.Find(pages, PagePlace.None),
            filled = TakeFront(unused, room.Free);
        FillZeros(space, filled);
        foreach (long page in filled)
            counts.Resolved(nowNs, space.Segment is { } segment ? (segment, page) : null);
        PageSet remote = space.Find(pages, PagePlace.Remote),
            fetched = TakeFront(remote, reader.HasSpareFetch ? Math.Min(reader.PagesMax, room.Free) : 0);
        // A program that pins page after page is scanning too.
        if (remote.Count == 1 && fetched == remote)
            TryFetch(new(space, pages.First + BitOperations.TrailingZeroCount(remote.Bits), nowNs), touches: false);
        else if (fetched.Bits != 0)
            reader.Begin(space, fetched);
        foreach (long page in space.Find(pages, PagePlace.Loading))
            if (reader.Want(space, page, touches: false, nowNs))
                _readAhead.Follows(space, page);
        return filled == unused && fetched == remote;
    }

    // Treats the pages of a pin as faults in their order, which start a scan or keep it going.
    private bool TryScan(AddressSpace space, PageSet pages, long nowNs)
    {
        if (!TryCatchUp(space, pages.First, nowNs))
            return false;
        foreach (long page in space.Find(pages, PagePlace.Remote))
            if (space.IsRemote(page) && reader.HasSpareFetch && !TryFetch(new(space, page, nowNs), touches: false))
                return false;
        foreach (long page in space.Find(pages, PagePlace.None))
            if (space.Table[page].Place == PagePlace.None && !TryFillZeros(new(space, page, nowNs)))
                return false;
        return true;
    }

    private PageSet TakeFront(PageSet pages, long most)
    {
        if (pages.Bits != 0)
            evictor.Expect(pages.Count);
        while (pages.Count > Math.Max(most, 0))
            pages = pages with { Bits = pages.Bits & ~(1UL << BitOperations.Log2(pages.Bits)) };
        return pages;
    }

    // A marker that is already waited for comes with its block. Mapped first, it would only lead to another fault.
    private bool TryBringBlock((AddressSpace Space, long Page) awaited = default)
    {
        if (reader.PagesMax < PageBlock.Pages)
            return false;
        PageSet pages = scans.Take(out AddressSpace space, out PagePlace place, out long marker);
        bool isAwaited = place == PagePlace.Remote && (space, marker) == awaited && space.IsRemote(marker);
        pages = isAwaited ? pages with { Bits = pages.Bits | PageSet.Of(marker).Bits } : pages;
        if (place == PagePlace.Remote && pages.Bits != 0)
        {
            reader.Begin(space, pages);
            counts.Prefetched += pages.Count - (isAwaited ? 1 : 0);
        }

        if (marker >= 0 && space.IsRemote(marker) && reader.HasSpareFetch)
            reader.Hold(space, marker);
        // A page that the child's table lacks must not appear in its memory.
        if (place == PagePlace.None && !space.IsForking)
            FillAhead(space, pages);
        counts.BroughtAhead += pages.Count;
        // A worker fills new blocks, and is woken once for two of them.
        _effort += place == PagePlace.None && space.Memory.HasWorkers ? pages.Count / 4 : pages.Count;
        if (space.Table.BlockOf(pages.First) is var block && block != null)
            policy.ScanReached(block, place == PagePlace.Remote ? pages.Count : 0);
        if (isAwaited)
            _readAhead.Follows(space, marker);
        return true;
    }

    private bool TryResolve(in Fault fault, long nowNs)
    {
        (AddressSpace space, long page) = (fault.Space, fault.Page);
        if (!space.Reaches(page))
        {
            space.Memory.Wake(page);
            return true;
        }

        if (fault.IsProtected)
            return !space.IsMoving && TryUnprotect(space, page);
        if (MayWaitForScan(fault.SinceNs, nowNs) && !TryCatchUp(space, page, nowNs))
            return false;

        PagePlace place = space.Table[page].Place;
        if (place == PagePlace.Loading && reader.Want(space, page, touches: true, fault.SinceNs))
            _readAhead.Follows(space, page);
        bool taken = place switch
        {
            PagePlace.None => TryFillZeros(fault),
            PagePlace.Remote => TryFetch(fault, touches: true),
            PagePlace.Resident => TryRefill(space, page),
            _ => place == PagePlace.Loading,
        };
        if (taken && place != PagePlace.Resident)
            options.Trace?.Use(space.Memory.UseOf(page, fault.Offset) with { Page = space.Origin + page });
        return taken;
    }

    private bool MayWaitForScan(long sinceNs, long nowNs) => nowNs - Math.Max(sinceNs, _caughtUpNs) < ScanWaitNs;

    // A program that overtook its scan would take a fault for each page from then on. False: the fault should wait.
    private bool TryCatchUp(AddressSpace space, long page, long nowNs)
    {
        while (scans.Hurry(space, page))
        {
            if (room.Available < PageBlock.Pages)
                return !evictor.ExpectsRoom;
            if (!TryBringBlock((space, page)))
                return false;
            _caughtUpNs = nowNs;
        }
        return true;
    }

    private bool TryFetch(in Fault fault, bool touches)
    {
        AddressSpace space = fault.Space;
        int most = Math.Min(Most, reader.PagesMax);
        if (most <= 0)
            return false;
        PageUse use = touches && most > 1 ? space.Memory.UseOf(fault.Page, fault.Offset) : new(fault.Page);
        PageSet pages = _readAhead.ForRemote(space, use, most, out bool isScattered);
        reader.Begin(space, pages, touches ? PageSet.Of(fault.Page).Bits : 0, fault.SinceNs, leads: isScattered);
        int count = pages.Count;
        if (isScattered && touches && options.WindowPages > 0)
        {
            int left = (int)Math.Min(reader.AheadPagesMax, room.Free - 1);
            foreach (PageSet guess in _guesses.After(space, use, count, left))
            {
                PageSet remote = space.Find(guess, PagePlace.Remote);
                if (remote.Bits == 0)
                    continue;
                policy.Predicted(space.Table, remote);
                reader.Begin(space, remote);
                count += remote.Count;
            }
        }

        if (count > pages.Count && pages.Count <= 2)
            policy.Predicted(space.Table, pages);
        counts.Prefetched += count - 1;
        evictor.Expect(count);
        return true;
    }

    // The message is a repetition, unless the program has discarded the page.
    private static bool TryRefill(AddressSpace space, long page)
    {
        int filled = space.Memory.Refill(page);
        if (filled is -PagerNative.Eagain or -PagerNative.Enomem)
            return false;
        if (filled < 0)
            space.Memory.Wake(page);
        return true;
    }

    private bool TryFillZeros(in Fault fault)
    {
        (AddressSpace space, long page, int most) = (fault.Space, fault.Page, Most);
        if (most <= 0)
            return false;
        (long first, long end) = _readAhead.ForNew(space, page, most);
        evictor.Expect((int)(end - first));
        while (true)
        {
            int filled = FillZeros(space, first, (int)(end - first));
            if (filled is -PagerNative.Eagain or -PagerNative.Enomem)
                return false;
            // The run may reach into another mapping.
            if (filled < 0 && end - first > 1)
            {
                (first, end) = first < page ? (page, end) : (page, page + (end - page) / 2);
                continue;
            }

            bool hasPage = first + filled > page;
            if (!hasPage)
                space.Memory.Wake(page);
            long waitedNs = counts.Resolved(fault.SinceNs, space.Segment is { } segment ? (segment, page) : null);
            if (!hasPage)
                return true;
            policy.Arrived(default, space.Table.BlockOf(page), waitedNs);
            _readAhead.Filled(space, page, first, first + filled, most);
            if (most == PageBlock.Pages && !space.IsForking)
                FillRest(space, page);
            return true;
        }
    }

    // While pages are evicted, the pager is busy, so workers fill new blocks.
    private void FillAhead(AddressSpace space, PageSet pages)
    {
        // Until then they take every second block, so that two CPUs allocate pages.
        bool isOwnTurn = room.Free > 2 * evictor.Target && (pages.First & PageBlock.Pages) == 0;
        if (!space.Memory.HasWorkers || pages.Bits == 0 || isOwnTurn || reader.Channel is null)
        {
            FillZeros(space, pages);
            return;
        }

        reader.Begin(space, pages);
        counts.ZeroFills += pages.Count;
    }

    private void FillRest(AddressSpace space, long page)
    {
        PageSet rest = ReadAhead.AfterNew(space, page);
        if (rest.Bits == 0 || !space.Memory.IsOneMapping(rest.First, PageBlock.Pages))
            return;
        evictor.Expect(rest.Count);
        FillZeros(space, rest);
        policy.Filled(space.Table, space.Find(rest, PagePlace.Resident));
    }

    private void FillZeros(AddressSpace space, PageSet pages)
    {
        for (ulong left = pages.Bits; left != 0; )
        {
            int offset = BitOperations.TrailingZeroCount(left),
                count = BitOperations.TrailingZeroCount(~(left >> offset));
            FillZeros(space, pages.First + offset, count);
            left &= ~PageSet.Run(offset, count);
        }
    }

    // Returns how many pages at the front were filled, or the error if none was.
    private int FillZeros(AddressSpace space, long first, int count)
    {
        int filled = 0,
            result = 0;
        while (filled < count && (result = space.Memory.FillZeros(first + filled, count - filled)) > 0)
            filled += result;
        for (int i = 0; i < filled; i++)
            space.Table[first + i] = PageEntry.New;
        room.Arrived(filled);
        counts.ZeroFills += filled;
        return filled > 0 ? filled : result;
    }

    // The kernel copies a page that a relative shares, so that needs room.
    private bool TryUnprotect(AddressSpace space, long page)
    {
        bool shares = space.HasRelatives;
        if (shares && room.Available <= 0)
            return false;
        for (int count = shares ? SharedPagesAtOnce : PageTable.LeafPages; count > 0; count /= 4)
        {
            int error = space.Memory.Unprotect(page & -count, count);
            if (error == -PagerNative.Eagain)
                return false;
            if (error != 0)
                continue;
            room.Arrived(shares ? count : 0);
            return true;
        }

        if (space.Memory.Unprotect(page, 1) != 0)
            space.Memory.Wake(page);
        return true;
    }
}

/// <summary>A thread waits for a page, or to store into one that is write-protected.</summary>
/// <param name="Offset">Of the touched byte in its page, as far as the kernel tells.</param>
internal readonly record struct Fault(
    AddressSpace Space,
    long Page,
    long SinceNs,
    bool IsProtected = false,
    int Offset = 0
);
