using static Rum.Pager.Linux.PageMapBits;

namespace Rum.Pager.Jobs;

/// <summary>
/// Finds the guards of MADV_GUARD_INSTALL (Linux 6.13). Some kernels, such as 6.18, let UFFDIO_COPY replace a guard, so
/// pages that are filled ahead of a program would remove it.
/// </summary>
internal static class GuardPages
{
    private static readonly bool MayExist = Environment.OSVersion.Version >= new Version(6, 13);

    /// <summary>How many pages at the front of a run, which is no longer than a block, have no guard.</summary>
    internal static int CountUnguarded(int pageMap, long page, int count)
    {
        if (!MayExist)
            return count;
        Span<ulong> entries = Read(pageMap, page, stackalloc ulong[count]);
        // The page map shows a guard like a page in swap, which cannot be filled either.
        for (int i = 0; i < entries.Length; i++)
            if ((entries[i] & (Swapped | WriteProtected)) == Swapped)
                return i;
        return count;
    }
}
