using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.FastPath.Linux;

/// <summary>
/// The areas of this process of which only touched pages may cost anything: remote memory, tables for terabytes, the
/// memory of silos. The kernel fills every accessible page of a process that locks all of its memory (mlockall(2));
/// these are kept from it. Any thread.
/// </summary>
internal static unsafe class SparseAreas
{
    private static readonly nuint MuchBytes = unchecked((nuint)(1L << 40));

    private static readonly Dictionary<nint, long> Areas = [];

    /// <summary>
    /// Whether nothing keeps the kernel from filling them, though the process may lock all of its memory. Then nobody
    /// should map much that is accessible.
    /// </summary>
    public static bool Exposed { get; set; }

    /// <summary>Whether this process may lock more memory than there is.</summary>
    public static bool CanLockMuch()
    {
        void* much = Mappings.mmap(
            null,
            MuchBytes,
            Mappings.PROT_NONE,
            Mappings.MAP_PRIVATE | Mappings.MAP_ANONYMOUS | Mappings.MAP_NORESERVE,
            -1,
            0
        );
        if (much == Mappings.MAP_FAILED)
            return false;
        bool can = Mappings.mlock2(much, MuchBytes, Mappings.MLOCK_ONFAULT) == 0;
        _ = Mappings.munmap(much, MuchBytes);
        return can;
    }

    /// <summary>Maps private memory. -1: the kernel refuses, and the last P/Invoke error says why.</summary>
    public static nint Map(long bytes, int protection, nint near = 0)
    {
        void* start = Mappings.mmap(
            (void*)near,
            (nuint)bytes,
            Mappings.PROT_NONE,
            Mappings.MAP_PRIVATE | Mappings.MAP_ANONYMOUS | Mappings.MAP_NORESERVE,
            -1,
            0
        );
        if (start == Mappings.MAP_FAILED)
            return -1;
        if (Open(start, bytes, protection))
            return (nint)start;
        int error = Marshal.GetLastPInvokeError();
        _ = Mappings.munmap(start, (nuint)bytes);
        Marshal.SetLastPInvokeError(error);
        return -1;
    }

    /// <summary>
    /// Makes an area accessible that was mapped without access: after mlockall(MCL_FUTURE) the kernel fills what is
    /// accessible at once.
    /// </summary>
    public static bool Open(void* start, long bytes, int protection)
    {
        _ = Mappings.munlock(start, (nuint)bytes);
        if (protection != Mappings.PROT_NONE && Mappings.mprotect(start, (nuint)bytes, protection) != 0)
            return false;
        lock (Areas)
            Areas[(nint)start] = bytes;
        return true;
    }

    /// <summary>
    /// Makes a part of an area accessible, in whole pages. The rest stays without access: where nothing says that a
    /// program locks all of its memory the kernel fills whatever can be read, and not every kernel has one page of
    /// zeros for all of it.
    /// </summary>
    public static bool Use(void* part, long bytes)
    {
        nuint start = (nuint)part & ~(nuint)(Layout.PageSize - 1);
        return Mappings.mprotect(
                (void*)start,
                (nuint)part + (nuint)bytes - start,
                Mappings.PROT_READ | Mappings.PROT_WRITE
            ) == 0;
    }

    /// <summary>The area is about to be unmapped, or is something else from now on.</summary>
    public static void Forget(nint start)
    {
        lock (Areas)
            Areas.Remove(start);
    }

    /// <summary>Unmaps what <see cref="Map"/> mapped.</summary>
    public static void Unmap(nint start, long bytes)
    {
        Forget(start);
        _ = Mappings.munmap((void*)start, (nuint)bytes);
    }

    /// <summary>
    /// Undoes locks on the area that an address lies in. As a whole: in parts it would become more areas than the
    /// kernel allows.
    /// </summary>
    public static void Unlock(nint address)
    {
        lock (Areas)
        {
            foreach ((nint start, long bytes) in Areas)
                if (address >= start && address - start < bytes)
                    _ = Mappings.munlock((void*)start, (nuint)bytes);
        }
    }

    /// <summary>
    /// Locks each page of all areas when it is touched, none before. Who is just filling them leaves out the rest.
    /// Returns 0, or the error number of a refusal.
    /// </summary>
    public static int LockOnTouch()
    {
        int error = 0;
        lock (Areas)
        {
            foreach ((nint start, long bytes) in Areas)
                if (Mappings.mlock2((void*)start, (nuint)bytes, Mappings.MLOCK_ONFAULT) != 0)
                    error = Marshal.GetLastPInvokeError();
        }
        return error;
    }
}
