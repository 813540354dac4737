using System.Runtime.InteropServices;

namespace Rum.FastPath.Linux;

/// <summary>The NUMA policy of memory: mbind(2) and get_mempolicy(2), which libc does not wrap.</summary>
internal static unsafe partial class MemoryPolicy
{
    private const int SYS_mbind = 237,
        SYS_set_mempolicy = 238,
        SYS_get_mempolicy = 239,
        MPOL_DEFAULT = 0,
        MPOL_PREFERRED = 1,
        NodesMax = 1024;

    /// <summary>Whether this thread was given a policy, as by numactl.</summary>
    public static bool IsSet
    {
        get
        {
            int mode = MPOL_DEFAULT;
            return syscall(SYS_get_mempolicy, &mode, 0, 0, null, 0, 0) == 0 && mode != MPOL_DEFAULT;
        }
    }

    /// <summary>
    /// Takes the memory of a range from a node while that has any. False: the kernel refuses, as in many containers.
    /// </summary>
    public static bool TryPrefer(byte* start, long bytes, int node)
    {
        if ((uint)node >= NodesMax)
            return false;
        ulong* mask = stackalloc ulong[NodesMax / 64];
        new Span<ulong>(mask, NodesMax / 64).Clear();
        mask[node / 64] = 1UL << (node % 64);
        // The kernel reads one bit less than it is told.
        return syscall(SYS_mbind, start, (nint)bytes, MPOL_PREFERRED, mask, NodesMax + 1, 0) == 0;
    }

    /// <summary>The same for what this thread allocates, and for one of the first 64 nodes.</summary>
    public static void PreferForThread(int node)
    {
        ulong mask = node < 64 ? 1UL << node : 0;
        _ = syscall(SYS_set_mempolicy, (void*)MPOL_PREFERRED, (nint)(&mask), 64 + 1, null, 0, 0);
    }

    [LibraryImport("libc")]
    private static partial nint syscall(
        nint number,
        void* first,
        nint second,
        nint third,
        void* fourth,
        nint fifth,
        nint sixth
    );
}
