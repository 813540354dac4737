using System.Numerics;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Cache;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Reads the userfaultfd of each process: follows the changes of its mappings, and resolves its faults.
/// </summary>
internal sealed unsafe class JobFaults(
    JobBudget budget,
    ReadAhead readAhead,
    JobCounts counts,
    PageTraceWriter? trace,
    CpuPlacement? placement
)
{
    private const int MessageBatch = 16,
        WaitingMax = 4096,
        ZeroPagesMax = 64,
        SharedPagesAtOnce = 16,
        CachePart = 32;

    private readonly byte* _zeros = (byte*)NativeMemory.AllocZeroed(ZeroPagesMax * Layout.PageSize);
    private readonly Queue<Fault> _waiting = new(WaitingMax);

    /// <summary>Faults that wait for room, or for a change of the mappings or a batch to end.</summary>
    internal int Waiting => _waiting.Count;

    /// <summary>
    /// Takes all messages of a process. Faults are only queued, because events that follow them come first.
    /// </summary>
    internal bool Read(JobProcess process, long nowNs)
    {
        UserfaultfdAbi.Message* messages = stackalloc UserfaultfdAbi.Message[MessageBatch];
        int count = process.Faults.ReadNow(messages, MessageBatch);
        process.IsReadable = count == MessageBatch;
        for (UserfaultfdAbi.Message* message = messages; message < messages + count; message++)
        {
            long first = (long)(message->Start >> Layout.PageShift),
                second = (long)(message->Address >> Layout.PageShift);
            switch (message->Event)
            {
                case UserfaultfdAbi.EventPagefault when _waiting.Count == WaitingMax:
                    Wake(process, second);
                    break;
                case UserfaultfdAbi.EventPagefault:
                    placement?.Faulted(
                        [process.Faults.Descriptor],
                        (int)message->Thread,
                        counts.Pages.Prefetched,
                        nowNs
                    );
                    _waiting.Enqueue(
                        new(process, second, (message->Flags & UserfaultfdAbi.PagefaultFlagWp) != 0, nowNs)
                    );
                    break;
                case UserfaultfdAbi.EventRemap:
                    process.Table.Move(first, second, (long)(message->Length >> Layout.PageShift));
                    break;
                case UserfaultfdAbi.EventRemove when process.Table[first].Place == PagePlace.Moving:
                    // The mover drops pages that it has copied.
                    break;
                case UserfaultfdAbi.EventRemove or UserfaultfdAbi.EventUnmap:
                    Discard(process, first, second);
                    break;
            }
        }
        return count > 0;
    }

    /// <summary>Resolves the faults that can be, or begins their fetches. Returns whether there were any.</summary>
    internal bool Resolve()
    {
        int before = _waiting.Count;
        for (int left = before; left > 0; left--)
        {
            Fault fault = _waiting.Dequeue();
            if (!fault.Process.IsGone && !TryResolve(fault))
                _waiting.Enqueue(fault);
        }
        return _waiting.Count < before;
    }

    private void Discard(JobProcess process, long first, long end)
    {
        (long local, long used) = (process.Table.Local, process.Table.Used);
        process.Table.Clear(first, end);
        budget.Give(local - process.Table.Local);
        counts.Pages.Discards += used - process.Table.Used;
    }

    private bool TryResolve(in Fault fault)
    {
        (JobProcess process, long page) = (fault.Process, fault.Page);
        PagePlace place = process.Table[page].Place;
        if (fault.IsProtected)
            return process.BatchPages == 0 && TryUnprotect(process, page);
        if (place == PagePlace.Loading)
            readAhead.OnLoading(process, page, fault.SinceNs);
        bool taken = place switch
        {
            PagePlace.Loading => true,
            PagePlace.Moving => false,
            PagePlace.Remote => readAhead.TryFetch(process, page, fault.SinceNs),
            // A resident page is missing only if the program has discarded it.
            _ => TryFillZeros(fault),
        };
        if (taken)
            trace?.Use(new(page));
        return taken;
    }

    // The unused pages around one, as far as its cluster reaches. A page far from all used ones comes alone.
    private (long First, long End) ZerosAround(PageTable table, long page)
    {
        int most =
            1
            << BitOperations.Log2(
                (uint)Math.Clamp(Math.Min(budget.Available, budget.Size / CachePart), 1, ZeroPagesMax)
            );
        long low = page & -most,
            high = low + most,
            first = page,
            end = page + 1;
        if (trace is not null || table[page] != default || table.NextUsed(low - 1, high + 1) > high)
            return (first, end);
        while (first > low && table[first - 1] == default)
            first--;
        return (first, table.NextUsed(end, high));
    }

    private bool TryFillZeros(in Fault fault)
    {
        (JobProcess process, long page) = (fault.Process, fault.Page);
        PageTable table = process.Table;
        if (budget.Available <= 0)
            return false;
        (long first, long end) = ZerosAround(table, page);
        while (true)
        {
            long bytes = process.Faults.CopyPages(AddressOf(first), _zeros, (end - first) << Layout.PageShift);
            for (long i = 0; i < bytes >> Layout.PageShift; i++)
            {
                table.Clear(first + i, first + i + 1);
                table[first + i] = PageEntry.Resident(PageEntry.NoSlot, 1);
                budget.Take(1);
                counts.Pages.ZeroFills++;
            }
            if (bytes == -PagerNative.Eagain || bytes == -PagerNative.Enomem)
                return false;
            // The run may reach into another mapping.
            if (bytes < 0 && end - first > 1)
            {
                (first, end) = first < page ? (page, end) : (page, page + (end - page) / 2);
                continue;
            }
            if (first + (bytes >> Layout.PageShift) <= page)
                Wake(process, page);
            counts.Resolved(fault.SinceNs, MonotonicClock.NowNs);
            return true;
        }
    }

    // The kernel copies a page that a relative shares, so that needs room.
    private bool TryUnprotect(JobProcess process, long page)
    {
        bool shares = process.Family.Shares;
        if (shares && budget.Available <= 0)
            return false;
        for (int count = shares ? SharedPagesAtOnce : PageTable.LeafPages; count > 0; count /= 4)
        {
            int error = process.Faults.ProtectPages(AddressOf(page & -count), (long)count << Layout.PageShift, false);
            if (error == -PagerNative.Eagain)
                return false;
            if (error != 0)
                continue;
            budget.Take(shares ? count : 0);
            return true;
        }
        if (process.Faults.ProtectPages(AddressOf(page), Layout.PageSize, false) != 0)
            Wake(process, page);
        return true;
    }

    private static void Wake(JobProcess process, long page) =>
        process.Faults.WakeRange(AddressOf(page), Layout.PageSize);

    private static nint AddressOf(long page) => (nint)(page << Layout.PageShift);

    private readonly record struct Fault(JobProcess Process, long Page, bool IsProtected, long SinceNs);
}
