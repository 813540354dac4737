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
/// <remarks>
/// Programs give advice on parts of their memory (madvise) and lock it (mlock, mlockall). For the kernel a region is
/// then several areas, and it fills or moves nothing across a border of two: page by page it does. It moves nothing
/// between locked memory and other, so locks on remote memory and on the cache are undone; nor from or to what isn't
/// writable (mprotect), so that is copied.
/// </remarks>
internal sealed unsafe partial class LinuxPageMapper : IPageMapper, IDisposable
{
    private const int ZeroRun = FrameSet.Run;
    private const int MoveRetriesMax = 10_000;

    // The bit of an entry of /proc/self/pagemap, below the one for a page in memory.
    private const int PageMapSwapped = 62;

    private readonly LaneDescriptors _lanes;

    // That of the engine's home lane, which the slots are registered with.
    private readonly Userfaultfd _uffd;
    private readonly InlineFaults? _faults;
    private readonly nint _slots;
    private readonly long _slotBytes;
    private readonly byte* _zeros;
    private readonly StageTrace? _trace;
    private readonly int _pageMap = PagerNative.Open("/proc/self/pagemap", OpenCloseOnExec);

    public bool Moves { get; }

    public bool MovesZeroPages => Moves;

    public bool CopiesFaster { get; }

    public long NowNs => Stopwatch.GetTimestamp();

    public byte* Slots => (byte*)_slots;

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
        do error = UffdOf(page).ProtectPages(page, Layout.PageSize, on);
        while (error == -Eagain);
        if (on)
            return;
        WakeWaiters(page);
        Arrived(page, 1);
    }

    public void ProtectRun(nint page, int count)
    {
        // Before Linux 6.4, that fails across the border of two areas.
        if (UffdOf(page).ProtectPages(page, (long)count << Layout.PageShift, true) >= 0)
            return;
        for (int i = 0; i < count; i++)
            Protect(page + ((nint)i << Layout.PageShift), true);
    }

    public void Drop(nint page, long count) => GiveBack(page, count << Layout.PageShift);

    public void Wake(nint page) => Wake(page, FaultOutcome.Again);

    public void Retry(nint page) => Wake(page, FaultOutcome.NoRoom);

    /// <summary>
    /// Without UFFDIO_POISON (before Linux 6.6) the page is made inaccessible: SIGSEGV instead of SIGBUS.
    /// </summary>
    public void Poison(nint page)
    {
        // Exists: it is marked already.
        bool marked = _uffd.HasPoison && UffdOf(page).PoisonPages(page, Layout.PageSize) is > 0 or -Eexist;
        if (!marked)
            Mprotect(page, Layout.PageSize, ProtNone);
        _faults?.End(page, 1, FaultOutcome.Failed);
        Wake(page);
    }

    public MapOutcome CopyIn(nint page, byte* source, int count, out int done)
    {
        long left = (long)count << Layout.PageShift,
            most = left;
        done = 0;
        while (left > 0)
        {
            nint at = page + ((nint)done << Layout.PageShift);
            long n = UffdOf(at).CopyPages(at, source + ((long)done << Layout.PageShift), Math.Min(left, most));
            if (n > 0)
            {
                left -= n;
                done += (int)(n >> Layout.PageShift);
            }
            else if (n == -Enoent && most > Layout.PageSize)
            {
                most = Layout.PageSize;
            }
            else if (n is -Eexist or -Enoent)
            {
                Arrived(page, done);
                return n == -Eexist ? MapOutcome.Exists : MapOutcome.Replaced;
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

        while (left > 0)
        {
            nint offset = (nint)done << Layout.PageShift;
            long n = UffdOf(to + offset).MovePages(to + offset, from + offset, Math.Min(left, most));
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
                case Einval when !IsSlot(from):
                    return MapOutcome.Protected;
                case Einval:
                    MapOutcome moved = FillProtected(to + offset, from + offset);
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
                    WakeWaiters(to + offset);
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

    internal bool IsSlot(nint page) => page >= _slots && page < _slots + (nint)_slotBytes;

    private MapOutcome FillProtected(nint page, nint slot)
    {
        MapOutcome outcome = CopyIn(page, (byte*)slot, 1, out _);
        if (outcome == MapOutcome.Done)
            GiveBack(slot, Layout.PageSize);
        return outcome;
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

    private void Arrived(nint page, int count)
    {
        if (_faults is not null && count > 0)
            _faults.End(page, count, FaultOutcome.Arrived);
    }

    private Userfaultfd UffdOf(nint page) => IsSlot(page) ? _uffd : _lanes.Of(page) ?? _uffd;

    private void Wake(nint page, FaultOutcome outcome)
    {
        if (_faults is null)
            WakeWaiters(page);
        else
            _faults.End(page, 1, outcome);
    }

    private void WakeWaiters(nint page)
    {
        if (_lanes.Of(page) is { } uffd)
            uffd.WakeRange(page, Layout.PageSize);
        else
            _lanes.WakeAll(page, Layout.PageSize);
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
