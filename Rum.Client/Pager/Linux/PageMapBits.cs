using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Pager.Linux;

/// <summary>Of an entry of /proc/PID/pagemap (Documentation/admin-guide/mm/pagemap.rst).</summary>
internal static class PageMapBits
{
    internal const ulong PresentOrSwapped = 3UL << 62,
        Present = 1UL << 63,
        Swapped = 1UL << 62,
        Shared = 1UL << 61,
        Guard = 1UL << 58,
        WriteProtected = 1UL << 57;

    /// <summary>The entries from a page on, as far as they can be read.</summary>
    internal static Span<ulong> Read(int pageMap, long page, Span<ulong> entries) =>
        entries[
            ..(ProcFile.Read(pageMap, MemoryMarshal.AsBytes(entries), page * sizeof(ulong)).Length / sizeof(ulong))
        ];
}
