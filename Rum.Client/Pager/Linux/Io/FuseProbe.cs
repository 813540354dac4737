using System.Runtime.InteropServices;
using Rum.Core;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Linux;

/// <summary>Finds out whether a FUSE server uses direct_io. The kernel then refuses shared mappings.</summary>
internal static unsafe partial class FuseProbe
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Null for anything but a regular file. False also if the server does not answer.</summary>
    internal static bool? HasPageCache(string path)
    {
        if (!IsRegularFile(path))
            return null;
        // The server may belong to the job, and wait for the caller.
        Task<bool> probe = Task.Factory.StartNew(() => CanMap(path), TaskCreationOptions.LongRunning);
        if (probe.Wait(Patience) && probe.Result)
            return true;
        // The program may have closed it meanwhile.
        return IsRegularFile(path) ? false : null;
    }

    // This does not ask the server.
    private static bool IsRegularFile(string path)
    {
        const int doNotSync = 0x4000,
            wantsType = 1,
            modeAt = 28,
            regular = 8;
        byte* status = stackalloc byte[256];
        return statx(-1, path, doNotSync, wantsType, status) == 0 && *(ushort*)(status + modeAt) >> 12 == regular;
    }

    private static bool CanMap(string path)
    {
        // Closing the file in the program's own table of descriptors would release the program's locks on it.
        const long closeRange = 436,
            unshare = 2;
        if (syscall(closeRange, 0, uint.MaxValue, unshare) != 0)
            return false;
        int file = Open(path, OpenCloseOnExec | OpenNonBlocking);
        nint start = Mmap(0, Layout.PageSize, ProtRead, MapShared, file, 0);
        Close(file);
        return start != -1 && Munmap(start, Layout.PageSize) == 0;
    }

    [LibraryImport("libc")]
    private static partial long syscall(long number, long first, long last, long flags);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statx(int folder, string path, int flags, uint wanted, byte* status);
}
