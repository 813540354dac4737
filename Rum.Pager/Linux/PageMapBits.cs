namespace Rum.Pager.Linux;

/// <summary>Of an entry of /proc/PID/pagemap (Documentation/admin-guide/mm/pagemap.rst).</summary>
internal static class PageMapBits
{
    internal const ulong PresentOrSwapped = 3UL << 62,
        Swapped = 1UL << 62,
        Shared = 1UL << 61,
        WriteProtected = 1UL << 57;
}
