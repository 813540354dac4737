using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Paging;

/// <content>
/// Programs give advice on parts of their memory (madvise) and lock it (mlock, mlockall). For the kernel a region is
/// then several areas, and it fills or moves nothing across a border of two: page by page it does. It moves nothing
/// between locked memory and other, so locks on remote memory and on the cache are undone; nor from or to what isn't
/// writable (mprotect), so that is copied.
/// </content>
internal sealed unsafe partial class LinuxPageMapper
{
    internal bool IsSlot(nint page) => page >= _slots && page < _slots + (nint)_slotBytes;

    private MapOutcome MoveProtected(nint to, nint from)
    {
        bool leaves = !IsSlot(from);
        // Stores are held off, for the program may permit them again at any moment.
        if (leaves)
            Protect(from, true);
        long copied;
        do copied = _uffd.CopyPages(to, leaves ? View(from) : (byte*)from, Layout.PageSize);
        while (copied == -Eagain);
        if (copied < 0 && leaves)
            Protect(from, false);
        if (copied == -Eexist)
            return MapOutcome.Exists;
        if (copied == -Enoent && !leaves)
            return MapOutcome.Replaced;
        // The right to read it was taken away just now.
        if (copied == -Efault)
            return MapOutcome.Busy;
        Require((int)copied, "UFFDIO_COPY of a protected page");
        GiveBack(from, Layout.PageSize);
        if (leaves)
            Wake(from);
        return MapOutcome.Done;
    }

    private static void Vacate(nint address, long bytes)
    {
        if (
            Mmap(address, (nuint)bytes, ProtNone, MapPrivate | MapAnonymous | MapNoReserve | MapFixed, -1, 0) == address
        )
            return;
        // After mlockall(MCL_FUTURE) the kernel maps nothing beyond the limit of locked memory.
        Require(
            Mprotect(address, (nuint)bytes, ProtNone) == 0 ? 0 : -Marshal.GetLastPInvokeError(),
            "mprotect of a closed region"
        );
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
        Require(
            Madvise(address, (nuint)bytes, MadvDontNeed) == 0 ? 0 : -Marshal.GetLastPInvokeError(),
            "madvise of locked memory"
        );
    }
}
