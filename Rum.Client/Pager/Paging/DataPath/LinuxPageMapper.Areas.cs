using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Paging;

/// <content>Makes and ends the mappings: slots, regions and their tables.</content>
internal sealed unsafe partial class LinuxPageMapper
{
    // Of these the fastest counts: others may be interrupted.
    private const int Probes = 16;

    // The process's, as its addresses are: one of each session's own would keep them for good.
    private static readonly ClosedRanges Closed = new();

    internal LinuxPageMapper(EngineContext context, int homeLane, int slots)
    {
        _trace = context.Options.Trace;
        _lanes = context.Descriptors;
        _uffd = _lanes[homeLane];
        _faults = context.Inline?.Faults;
        Moves = context.Moves;
        _slotBytes = (long)slots << Layout.PageShift;
        try
        {
            _slots = Reserve(_slotBytes, ProtRead | ProtWrite);
            _zeros = (byte*)Reserve(ZeroRun * Layout.PageSize, ProtRead | ProtWrite);
            _looked = (byte*)Reserve(ZeroRun * Layout.PageSize, ProtRead | ProtWrite);
            _copy = OpenWindow();
            if (!Moves)
                return;
            Require(_uffd.RegisterRange(_slots, _slotBytes, false), "UFFDIO_REGISTER");
            CopiesFaster = ProbeCopies();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public RumError OpenRegion(long reservedBytes, long bytes, bool readOnly, out nint address)
    {
        // The guard page gets the same flags, so that it needs no mapping of its own.
        long guardedBytes = reservedBytes + Layout.PageSize;
        address = TryReserve(guardedBytes, ProtNone);
        if (address == -1)
            return RumError.OutOfMemory;
        int registered = _lanes.Add(address, guardedBytes, _uffd.HasWriteProtect && !readOnly);
        // A process has so many areas and no more (vm.max_map_count).
        if (registered != -Enomem)
            Require(registered, "UFFDIO_REGISTER");
        if (
            registered >= 0
            && ResizeRegion(address, 0, bytes, readOnly) == RumError.None
            && IsWatched(address, reservedBytes)
        )
            return RumError.None;
        _lanes.Remove(address);
        SparseAreas.Unmap(address, guardedBytes);
        return RumError.OutOfMemory;
    }

    private bool IsWatched(nint address, long bytes)
    {
        // Whoever started since and took the signal is put behind us, before the program knows the address.
        _faults?.Watch();
        return InlineFaults.Note(address, bytes) || _faults is null;
    }

    public RumError ResizeRegion(nint address, long oldBytes, long newBytes, bool readOnly)
    {
        if (oldBytes == newBytes)
            return RumError.None;
        bool grow = newBytes > oldBytes;
        if (grow && !_lanes.TryGrow(address, newBytes, _uffd.HasWriteProtect && !readOnly))
            return RumError.OutOfMemory;
        nint start = address + (nint)Math.Min(oldBytes, newBytes);
        int protection =
            !grow ? ProtNone
            : readOnly ? ProtRead
            : ProtRead | ProtWrite;
        return Mprotect(start, (nuint)Math.Abs(newBytes - oldBytes), protection) == 0
            ? RumError.None
            : RumError.OutOfMemory;
    }

    public void CloseRegion(nint address, long reservedBytes)
    {
        Vacate(address, reservedBytes + Layout.PageSize);
        SparseAreas.Forget(address);
        _lanes.Remove(address);
        _lanes.WakeAll(address, reservedBytes);
        InlineFaults.Note(address, 0);
        _faults?.End(address, reservedBytes >> Layout.PageShift, FaultOutcome.Again);
        lock (Closed)
            Closed.Add(address, reservedBytes + Layout.PageSize);
    }

    public void* OpenTable(long bytes)
    {
        nint table = TryReserve(bytes, ProtNone);
        return table == -1 ? null : (void*)table;
    }

    public bool UseTable(void* part, long bytes) => SparseAreas.Use(part, bytes);

    public void CloseTable(void* table, long bytes) => SparseAreas.Unmap((nint)table, bytes);

    public void Dispose()
    {
        UnmapIfMapped(_slots, _slotBytes);
        UnmapIfMapped((nint)_zeros, ZeroRun * Layout.PageSize);
        UnmapIfMapped((nint)_looked, ZeroRun * Layout.PageSize);
        UnmapIfMapped((nint)_copy, Layout.PageSize);

        if (_memory >= 0)
            PagerNative.Close(_memory);
        if (_pageMap >= 0)
            PagerNative.Close(_pageMap);
        if (_window >= 0)
            PagerNative.Close(_window);
    }

    internal static nint Reserve(long bytes, int protection, nint near = 0)
    {
        nint address = TryReserve(bytes, protection, near);
        return address != -1 ? address : throw Failure($"mmap of {bytes} bytes", Marshal.GetLastPInvokeError());
    }

    private static nint TryReserve(long bytes, int protection, nint near = 0)
    {
        nint address = SparseAreas.Map(bytes, protection, near);
        if (address == -1)
            return -1;
        Madvise(address, (nuint)bytes, MadvDontFork);
        // A core would be as large as all of it.
        Madvise(address, (nuint)bytes, MadvDontDump);
        Madvise(address, (nuint)bytes, MadvNoHugePage);
        return address;
    }

    /// <summary>
    /// Compares a copy with a move of a page that was used. Moves cost less, but for some virtual machines, where they
    /// take three times as long and more.
    /// </summary>
    private bool ProbeCopies()
    {
        long copying = long.MaxValue,
            moving = long.MaxValue;
        for (int i = 0; i < Probes; i++)
        {
            long start = NowNs;
            BackSlots(0, 1);
            copying = Math.Min(copying, NowNs - start);
            *(byte*)_slots = 1;
            start = NowNs;
            _uffd.MovePages(_slots + Layout.PageSize, _slots, Layout.PageSize);
            moving = Math.Min(moving, NowNs - start);
            UnbackSlots(0, 2);
        }

        return moving > 2 * copying;
    }

    private static void UnmapIfMapped(nint address, long bytes)
    {
        if (address != 0)
            SparseAreas.Unmap(address, bytes);
    }

    private static void Vacate(nint address, long bytes)
    {
        if (
            Mmap(address, (nuint)bytes, ProtNone, MapPrivate | MapAnonymous | MapNoReserve | MapFixed, -1, 0) == address
        )
            return;
        // After mlockall(MCL_FUTURE) the kernel maps nothing beyond the limit of locked memory.
        if (Mprotect(address, (nuint)bytes, ProtNone) != 0)
            throw Failure("mprotect of a closed region", Marshal.GetLastPInvokeError());
        GiveBack(address, bytes);
    }

    internal static void GiveBack(nint address, long bytes)
    {
        if (Madvise(address, (nuint)bytes, MadvDontNeed) == 0 || Marshal.GetLastPInvokeError() != Einval)
            return;
        // Locked, and Linux before 5.18 drops no such pages. One that stayed would be written to, and the writes lost.
        if (Madvise(address, (nuint)bytes, MadvDontNeedLocked) == 0)
            return;
        SparseAreas.Unlock(address);
        if (Madvise(address, (nuint)bytes, MadvDontNeed) != 0)
            throw Failure("madvise of locked memory", Marshal.GetLastPInvokeError());
    }
}
