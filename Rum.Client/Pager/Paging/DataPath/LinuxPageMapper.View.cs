using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Paging;

/// <content>
/// The engine's own look at a page that it has for mapped. The program may have given it to the kernel (madvise), and
/// the thread that would resolve the fault is the one that looks: so the page gets its
/// zeros before. Where that comes a moment too late, <see cref="Paging.SelfFaultHandler"/> sees it; where threads
/// resolve their own faults the handler of SIGBUS does. Pages that the program may not read itself (mprotect) are read
/// as a debugger would.
/// </content>
internal sealed unsafe partial class LinuxPageMapper
{
    // A question for each page would cost more than what is done with it.
    private const int SeenAtOnce = 64;
    private const long SeenForNs = 20_000;

    private readonly int _memory = PagerNative.Open("/proc/self/mem", OpenReadWrite | OpenCloseOnExec);

    // A file of one page in memory, and where it is mapped.
    private readonly int _window = Mappings.memfd_create("rum-view", Mappings.MFD_CLOEXEC);
    private readonly byte* _copy;
    private readonly byte* _looked;

    private nint _seen,
        _seenEnd;
    private long _seenNs;

    /// <summary>Is told while a page is looked at, which may block; null: nobody needs to be.</summary>
    internal SelfFaultHandler? SelfFaultHandler { get; set; }

    public byte* View(nint page)
    {
        SelfFaultHandler?.Begin(page);
        bool seen = page >= _seen && page < _seenEnd && NowNs - _seenNs < SeenForNs;
        if (!seen && _faults is null)
            See(page);
        // The kernel copies it: the program may take the right to read it away at any moment, and a load would end the
        // process then. Nor does a collection wait for this thread where it must wait for the page.
        if (Pwrite(_window, (void*)page, Layout.PageSize, 0) != Layout.PageSize)
            ReadProtected(page);
        SelfFaultHandler?.End();
        return _copy;
    }

    public void Clear(nint page)
    {
        SelfFaultHandler?.Begin(page);
        // So that it doesn't matter whether the program may write there.
        if (Pwrite(_memory, _zeros, Layout.PageSize, page) != Layout.PageSize)
            Memcpy((void*)page, _zeros, Layout.PageSize);
        SelfFaultHandler?.End();
    }

    /// <remarks>
    /// Where a hypervisor keeps the page tables, the first load from a page that was just moved costs several times
    /// what copying it does; and the kernel has all memory mapped.
    /// </remarks>
    public byte* ViewSlots(int slot, int count)
    {
        byte* slots = Slots + ((long)slot << Layout.PageShift);
        if (!CopiesFaster || count > ZeroRun)
            return slots;
        IoVector moved = new() { Base = slots, Length = (nuint)count << Layout.PageShift },
            seen = moved with { Base = _looked };
        // A sandbox may forbid it.
        return ProcessVmReadv(Environment.ProcessId, &seen, 1, &moved, 1, 0) == (nint)seen.Length ? _looked : slots;
    }

    /// <summary>
    /// Fills a page with zeros that the program gave to the kernel. Stores are held off: it may be just on its way out.
    /// Any thread.
    /// </summary>
    internal void FillGiven(nint page)
    {
        long done;
        do done = UffdOf(page).CopyPages(page, _zeros, Layout.PageSize, protect: true);
        while (done == -Eagain);
        // A region that is only read has no stores to hold off.
        if (done == -Einval)
            UffdOf(page).ZeroPages(page, Layout.PageSize);
    }

    private void See(nint page)
    {
        byte* there = stackalloc byte[SeenAtOnce];
        // Refused where nothing is mapped any more behind the region.
        bool known = Mincore(page, SeenAtOnce * Layout.PageSize, there) == 0;
        int count = 0;
        while (known && count < SeenAtOnce && (there[count] & 1) != 0)
            count++;
        // One that isn't there may be swapped out: then this changes nothing.
        if (count == 0)
            FillGiven(page);
        (_seen, _seenEnd, _seenNs) = (page, page + ((nint)Math.Max(count, 1) << Layout.PageShift), NowNs);
    }

    private void ReadProtected(nint page)
    {
        if (Pread(_memory, _copy, Layout.PageSize, page) == Layout.PageSize)
            return;
        // No such way here. The program may read it from now on, which is better than that its bytes are lost.
        if (Madvise(page, Layout.PageSize, MadvPopulateRead) != 0 && Marshal.GetLastPInvokeError() == Einval)
            Mprotect(page, Layout.PageSize, ProtRead);
        Memcpy(_copy, (void*)page, Layout.PageSize);
    }

    private byte* OpenWindow()
    {
        // As long as a page.
        if (Pwrite(_window, _zeros, Layout.PageSize, 0) != Layout.PageSize)
            return (byte*)Reserve(Layout.PageSize, ProtRead | ProtWrite);
        nint window = Mmap(0, Layout.PageSize, ProtRead | ProtWrite, MapShared, _window, 0);
        Require(window == -1 ? -Marshal.GetLastPInvokeError() : 0, "mmap of a page");
        return (byte*)window;
    }
}
