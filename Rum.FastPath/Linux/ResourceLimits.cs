using System.Runtime.InteropServices;

namespace Rum.FastPath.Linux;

/// <summary>The limits that the operating system sets for this process. Any thread.</summary>
internal static unsafe partial class ResourceLimits
{
    private const int RLIMIT_NOFILE = 7;

    // Descriptors that connections leave to the rest. The runtime needs two for each assembly that it loads and each
    // thread that it starts, and aborts without them.
    private const int ReservedMax = 256;

    /// <summary>The most files that this process may have open.</summary>
    public static long OpenFilesMax
    {
        get
        {
            long* limit = stackalloc long[2];
            return getrlimit(RLIMIT_NOFILE, limit) == 0 && limit[0] > 0 ? limit[0] : int.MaxValue;
        }
    }

    /// <summary>How many more connections fit below the reserved descriptors, at most. Zero or less: none.</summary>
    public static long ConnectionsLeft =>
        LowestFreeDescriptor() is >= 0 and int lowest ? OpenFilesMax - Math.Min(ReservedMax, OpenFilesMax / 4) - lowest : 0;

    // Every lower number is in use. -1: there is none.
    private static int LowestFreeDescriptor()
    {
        int probe = Descriptors.eventfd(0, Descriptors.EFD_CLOEXEC);
        if (probe >= 0)
            _ = Descriptors.close(probe);
        return probe;
    }

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, long* limit);
}
