namespace Rum.Pager.Paging;

/// <summary>How many workers a pager should use.</summary>
/// <param name="Chosen">The user's number; null: it follows the load.</param>
internal readonly record struct WorkerCount(int? Chosen, int Cpus)
{
    internal const int Max = 8;

    // So many pages take about a third of a CPU, and more than a link of 1 Gbit/s carries in both directions.
    private const long PagesPerSecond = 60_000;

    // A worker's buffers then take no more than a few percent of the program's memory.
    private const long CachePages = 16_384;

    /// <summary>The pager, the mover and the program need CPUs too.</summary>
    internal int Most => Chosen ?? Math.Clamp(Cpus / 2 - 1, 0, Max);

    /// <summary>It changes by one at a time, and falls only when the load has halved.</summary>
    internal int After(int workers, long pagesPerSecond, long cachePages)
    {
        if (Chosen is { } chosen)
            return pagesPerSecond > 0 ? chosen : workers;
        int change =
            pagesPerSecond >= (workers + 1) * PagesPerSecond ? 1
            : pagesPerSecond < workers * PagesPerSecond / 2 ? -1
            : 0;
        return (int)Math.Clamp(cachePages / CachePages, 0, Math.Min(workers + change, Most));
    }
}
