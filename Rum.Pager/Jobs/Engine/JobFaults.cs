using System.Numerics;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Cache;
using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>Brings pages into the processes: for their faults, and ahead of their scans.</summary>
internal sealed unsafe class JobFaults(
    CacheRoom room,
    EvictionPolicy policy,
    ScanTable scans,
    SlotReader reader,
    JobCounts counts,
    PageTraceWriter? trace
)
{
    private const int WaitingMax = 4096,
        SharedPagesAtOnce = 16,
        CachePart = 32;

    // A fault waits no longer for its scan to get a buffer: an unresponsive silo may hold all of them.
    private const long ScanWaitNs = 20_000_000;

    private static readonly byte* Zeros = (byte*)NativeMemory.AllocZeroed(PageBlock.Pages * Layout.PageSize);

    private readonly ReadAhead _readAhead = new(policy, scans, enabled: trace is null);
    private readonly Queue<Fault> _waiting = new(64);

    /// <summary>Faults that wait for room, or for a change of the mappings or a batch to end.</summary>
    internal int Waiting => _waiting.Count;

    /// <summary>
    /// Whether room is on its way. A fault then waits until its whole block fits, which costs less than many small
    /// fetches.
    /// </summary>
    internal bool ExpectsRoom { get; set; }

    private int Wanted => (int)Math.Clamp(room.Size / CachePart, 1, PageBlock.Pages);

    private int Most =>
        room.Available >= Wanted ? Wanted
        : ExpectsRoom ? 0
        : (int)room.Available;

    /// <summary>Faults are only queued, because changes of the mappings that were read with them come first.</summary>
    internal void Add(AddressSpace space, long page, bool isProtected, long nowNs)
    {
        if (_waiting.Count == WaitingMax)
            space.Memory.Wake(page);
        else
            _waiting.Enqueue(new(space, page, isProtected, nowNs));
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

    /// <summary>Brings one block ahead of a scan, if that leaves room for a fault.</summary>
    internal bool WorkAhead(long nowNs) =>
        room.Free >= 2 * PageBlock.Pages && reader.CanWorkAhead && TryBringBlock(nowNs);

    private bool TryBringBlock(long nowNs)
    {
        if (!scans.HasDue || reader.PagesMax < PageBlock.Pages)
            return false;
        PageSet pages = scans.Take(out AddressSpace space, out PagePlace place, out long marker);
        if (place == PagePlace.Remote && pages.Bits != 0)
            reader.Begin(space, pages, wanted: -1, nowNs);
        if (marker >= 0 && space.Table[marker].Place == PagePlace.Remote)
            reader.Hold(space, marker, nowNs);
        // A page that the child's table lacks must not appear in its memory.
        for (ulong left = place == PagePlace.None && !space.IsForking ? pages.Bits : 0; left != 0; )
        {
            int offset = BitOperations.TrailingZeroCount(left),
                count = BitOperations.TrailingZeroCount(~(left >> offset));
            FillZeros(space, pages.First + offset, count);
            left &= ~PageSet.Run(offset, count);
        }
        counts.BroughtAhead += pages.Count;
        if (space.Table.BlockOf(pages.First) is var block && block != null)
            policy.ScanReached(block, place == PagePlace.Remote ? pages.Count : 0);
        return true;
    }

    private bool TryResolve(in Fault fault, long nowNs)
    {
        (AddressSpace space, long page) = (fault.Space, fault.Page);
        if (fault.IsProtected)
            return !space.IsMoving && TryUnprotect(space, page);
        bool isPatient = nowNs - fault.SinceNs < ScanWaitNs;
        if (isPatient && Most == PageBlock.Pages && scans.BringsNext(space, page) && !TryBringBlock(fault.SinceNs))
            return false;
        if (space.Table[page].Place == PagePlace.Loading && reader.Release(space, page, fault.SinceNs))
            _readAhead.Follows(space, page);
        bool taken = space.Table[page].Place switch
        {
            PagePlace.Loading => true,
            PagePlace.Moving => false,
            PagePlace.Remote => TryFetch(fault),
            // A resident page is missing only if the program has discarded it.
            _ => TryFillZeros(fault),
        };
        if (taken)
            trace?.Use(new(page));
        return taken;
    }

    private bool TryFetch(in Fault fault)
    {
        int most = Math.Min(Most, reader.PagesMax);
        if (most > 0)
            reader.Begin(fault.Space, _readAhead.ForRemote(fault.Space, fault.Page, most), fault.Page, fault.SinceNs);
        return most > 0;
    }

    private bool TryFillZeros(in Fault fault)
    {
        (AddressSpace space, long page) = (fault.Space, fault.Page);
        if (Most <= 0)
            return false;
        (long first, long end) = _readAhead.ForNew(space, page, Most);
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
            if (first + filled <= page)
                space.Memory.Wake(page);
            else
                _readAhead.Filled(space, page, first, first + filled);
            counts.Resolved(fault.SinceNs);
            return true;
        }
    }

    private int FillZeros(AddressSpace space, long first, int count)
    {
        int filled = space.Memory.Install(first, Zeros, count);
        for (int i = 0; i < filled; i++)
            space.Table[first + i] = PageEntry.New;
        room.Take(Math.Max(filled, 0));
        counts.Pages.ZeroFills += Math.Max(filled, 0);
        return filled;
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
            room.Take(shares ? count : 0);
            return true;
        }
        if (space.Memory.Unprotect(page, 1) != 0)
            space.Memory.Wake(page);
        return true;
    }

    private readonly record struct Fault(AddressSpace Space, long Page, bool IsProtected, long SinceNs);
}
