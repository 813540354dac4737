using System.Diagnostics;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Tracing;
using Rum.Pager.Linux;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Paging;

/// <summary>
/// Pages mapped by userfaultfd. Regions and slots are private anonymous mappings with equal flags, as UFFDIO_MOVE asks.
/// </summary>
internal sealed unsafe partial class LinuxPageMapper : IPageMapper, IDisposable
{
    private const int ZeroRun = SlotPool.Run;
    private const int MoveRetriesMax = 10_000;

    // Of these the fastest counts: others may be interrupted.
    private const int Probes = 16;

    // The bit of an entry of /proc/self/pagemap, below the one for a page in memory.
    private const int PageMapSwapped = 62;

    // The process's, as its addresses are: one of each session's own would keep them for good.
    private static readonly ClosedRanges Closed = new();

    private readonly Userfaultfd _uffd;
    private readonly InlineFaults? _faults;
    private readonly nint _slots;
    private readonly long _slotBytes;
    private readonly byte* _zeros;
    private readonly StageTrace? _trace;
    private readonly int _pageMap = PagerNative.Open("/proc/self/pagemap", OpenCloseOnExec);

    internal LinuxPageMapper(Userfaultfd uffd, int slots, bool move, InlineFaults? faults, StageTrace? trace)
    {
        _trace = trace;
        _uffd = uffd;
        _faults = faults;
        Moves = move;
        _slotBytes = (long)slots << Layout.PageShift;
        _slots = Reserve(_slotBytes, ProtRead | ProtWrite);
        _zeros = (byte*)Reserve(ZeroRun * Layout.PageSize, ProtRead | ProtWrite);
        _looked = (byte*)Reserve(ZeroRun * Layout.PageSize, ProtRead | ProtWrite);
        _copy = OpenWindow();
        if (!move)
            return;
        Require(uffd.RegisterRange(_slots, _slotBytes, false), "UFFDIO_REGISTER");
        CopiesFaster = ProbeCopies();
    }

    public bool Moves { get; }

    public bool MovesZeroPages => Moves;

    public bool CopiesFaster { get; }

    public long NowNs => Stopwatch.GetTimestamp();

    public byte* Slots => (byte*)_slots;

    public RumError OpenRegion(long reservedBytes, long bytes, bool readOnly, out nint address)
    {
        address = SparseAreas.Map(reservedBytes + Layout.PageSize, ProtNone);
        if (address == -1)
            return RumError.OutOfMemory;
        Madvise(address, (nuint)reservedBytes, MadvDontFork);
        Madvise(address, (nuint)reservedBytes, MadvDontDump);
        Madvise(address, (nuint)reservedBytes, MadvNoHugePage);
        int registered = _uffd.RegisterRange(address, reservedBytes, _uffd.HasWriteProtect && !readOnly);
        // A process has so many areas and no more (vm.max_map_count).
        if (registered != -Enomem)
            Require(registered, "UFFDIO_REGISTER");
        if (
            registered >= 0
            && ResizeRegion(address, 0, bytes, readOnly) == RumError.None
            && IsWatched(address, reservedBytes)
        )
            return RumError.None;
        SparseAreas.Unmap(address, reservedBytes + Layout.PageSize);
        return RumError.OutOfMemory;
    }

    private bool IsWatched(nint address, long bytes)
    {
        if (_faults is null)
        {
            InlineFaults.Note(address, bytes);
            return true;
        }

        // Whoever started since and took the signal is put behind us, before the program knows the address.
        _faults.Watch();
        return _faults.Add(address, bytes);
    }

    public RumError ResizeRegion(nint address, long oldBytes, long newBytes, bool readOnly)
    {
        if (oldBytes == newBytes)
            return RumError.None;
        bool grow = newBytes > oldBytes;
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
        Vacate(address, reservedBytes);
        SparseAreas.Forget(address);
        _uffd.WakeRange(address, reservedBytes);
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

    public void BackSlots(int slot, int count)
    {
        if (!Moves)
            return;
        nint to = SlotAddress(slot);
        long bytes = (long)count << Layout.PageShift;
        while (bytes > 0)
        {
            long done = _uffd.CopyPages(to, _zeros, bytes);
            if (done == -Eagain)
                continue;
            Require(done < 0 ? (int)done : 0, "UFFDIO_COPY");
            to += (nint)done;
            bytes -= done;
        }
    }

    public void UnbackSlots(int slot, int count) => GiveBack(SlotAddress(slot), (long)count << Layout.PageShift);

    public MapOutcome MoveIn(nint page, int slot, int count, out int done)
    {
        _trace?.Note(Stage.Mapping);
        MapOutcome outcome = Move(page, SlotAddress(slot), count, out done);
        _trace?.Note(Stage.Mapped);
        Arrived(page, done);
        return outcome;
    }

    public MapOutcome MoveOut(int slot, nint page, int count, out int done) =>
        Move(SlotAddress(slot), page, count, out done);

    // Not the kernel's shared page of zeros: nearly every first touch is a store, which would fault once more there.
    public MapOutcome Zero(nint page, int count, out int done) => CopyIn(page, _zeros, count, out done);

    public void Protect(nint page, bool on)
    {
        int error;
        do error = _uffd.ProtectPages(page, Layout.PageSize, on);
        while (error == -Eagain);
        if (on)
            return;
        _uffd.WakeRange(page, Layout.PageSize);
        Arrived(page, 1);
    }

    public void Drop(nint page, long count) => GiveBack(page, count << Layout.PageShift);

    public void Wake(nint page)
    {
        if (_faults is null)
            _uffd.WakeRange(page, Layout.PageSize);
        else
            _faults.End(page, 1, FaultOutcome.Again);
    }

    public void Retry(nint page)
    {
        if (_faults is null)
            _uffd.WakeRange(page, Layout.PageSize);
        else
            _faults.End(page, 1, FaultOutcome.NoRoom);
    }

    /// <summary>
    /// Without UFFDIO_POISON (before Linux 6.6) the page is made inaccessible: SIGSEGV instead of SIGBUS.
    /// </summary>
    public void Poison(nint page)
    {
        // Exists: it is marked already.
        bool marked = _uffd.HasPoison && _uffd.PoisonPages(page, Layout.PageSize) is > 0 or -Eexist;
        if (!marked)
            Mprotect(page, Layout.PageSize, ProtNone);
        _faults?.End(page, 1, FaultOutcome.Failed);
        Wake(page);
    }

    public void Dispose()
    {
        SparseAreas.Unmap(_slots, _slotBytes);
        SparseAreas.Unmap((nint)_zeros, ZeroRun * Layout.PageSize);
        SparseAreas.Unmap((nint)_looked, ZeroRun * Layout.PageSize);
        SparseAreas.Unmap((nint)_copy, Layout.PageSize);
        CloseNursery();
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

    public MapOutcome CopyIn(nint page, byte* source, int count, out int done)
    {
        long left = (long)count << Layout.PageShift,
            most = left;
        done = 0;
        while (left > 0)
        {
            nint at = page + ((nint)done << Layout.PageShift);
            long n = _uffd.CopyPages(at, source + ((long)done << Layout.PageShift), Math.Min(left, most));
            if (n > 0)
            {
                left -= n;
                done += (int)(n >> Layout.PageShift);
            }
            else if (n == -Eexist)
            {
                Arrived(page, done);
                return MapOutcome.Exists;
            }
            else if (n == -Enoent && most > Layout.PageSize)
            {
                most = Layout.PageSize;
            }
            else if (n == -Enoent)
            {
                Arrived(page, done);
                return MapOutcome.Replaced;
            }
            else if (n != -Eagain)
            {
                Require((int)n, "UFFDIO_COPY");
            }
        }

        Arrived(page, done);
        return MapOutcome.Done;
    }

    private MapOutcome Move(nint to, nint from, int count, out int done)
    {
        long left = (long)count << Layout.PageShift,
            most = left;
        done = 0;
        int retries = 0;
        bool locks = true;
        DropPageTable(to, count);
        while (left > 0)
        {
            nint offset = (nint)done << Layout.PageShift;
            long n = _uffd.MovePages(to + offset, from + offset, Math.Min(left, most));
            if (n > 0)
            {
                left -= n;
                done += (int)(n >> Layout.PageShift);
                continue;
            }

            switch (-n)
            {
                case Eagain when ++retries < MoveRetriesMax:
                    continue;
                case Einval or Eexist when most > Layout.PageSize:
                    most = Layout.PageSize;
                    continue;
                case Einval when locks:
                    locks = false;
                    SparseAreas.Unlock(to + offset);
                    SparseAreas.Unlock(from + offset);
                    continue;
                case Einval:
                    MapOutcome moved = MoveProtected(to + offset, from + offset);
                    if (moved != MapOutcome.Done)
                        return moved;
                    left -= Layout.PageSize;
                    done++;
                    continue;
                case Eagain or Ebusy:
                    return MapOutcome.Busy;
                // On a busy machine Linux 6.18 may move pages and then refuse to, since they are there; nor does it
                // wake who waits for them.
                case Eexist when IsGone(from + offset):
                    _uffd.WakeRange(to + offset, Layout.PageSize);
                    left -= Layout.PageSize;
                    done++;
                    continue;
                case Eexist:
                    return MapOutcome.Exists;
                case Enoent:
                    return MapOutcome.Missing;
                default:
                    Require(
                        (int)n,
                        $"UFFDIO_MOVE of {left} bytes from 0x{from + offset:x} (slots "
                            + $"at 0x{_slots:x}) to 0x{to + offset:x}"
                    );
                    break;
            }
        }

        return MapOutcome.Done;
    }

    /// <summary>Whether nothing stands at an address, neither in memory nor swapped out.</summary>
    private bool IsGone(nint page)
    {
        ulong entry;
        if (Pread(_pageMap, &entry, sizeof(ulong), page / Layout.PageSize * sizeof(ulong)) == sizeof(ulong))
            return entry >> PageMapSwapped == 0;
        byte there;
        return Mincore(page, Layout.PageSize, &there) == 0 && (there & 1) == 0;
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

    private void Arrived(nint page, int count)
    {
        if (_faults is not null && count > 0)
            _faults.End(page, count, FaultOutcome.Arrived);
    }

    private nint SlotAddress(int slot) => _slots + ((nint)slot << Layout.PageShift);

    private static void Require(int outcome, string call)
    {
        if (outcome >= 0)
            return;
        throw Failure(call, -outcome);
    }

    private static Exception Failure(string call, int error)
    {
        string words = $"{call} failed: {Marshal.GetPInvokeErrorMessage(error)}";
        return error == Enomem ? new OutOfMemoryException(words) : new InvalidOperationException(words);
    }
}
