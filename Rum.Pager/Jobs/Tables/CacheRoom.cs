namespace Rum.Pager.Jobs;

/// <summary>How many more pages the job may have locally: measured now and then, and counted in between.</summary>
internal sealed class CacheRoom
{
    private long _loading;
    private long _overdraft;

    /// <summary>Pages that may still be installed; negative if so many must go.</summary>
    internal long Free { get; private set; }

    /// <summary>Paged pages that were local at the last measurement.</summary>
    internal long Local { get; private set; }

    /// <summary>The cache's size now.</summary>
    internal long Size { get; private set; }

    /// <summary>Pages that a fault may take.</summary>
    internal long Available => Math.Max(Free, _overdraft);

    /// <summary>The result of a measurement.</summary>
    internal void Set(long local, long free) => (Local, Size, Free) = (local, local + free, free - _loading);

    /// <summary>Pages were installed, or copied by the kernel.</summary>
    internal void Take(long pages)
    {
        Free -= pages;
        _overdraft = Math.Max(_overdraft - pages, 0);
    }

    /// <summary>Pages have left.</summary>
    internal void Give(long pages) => Free += pages;

    /// <summary>Sets room aside for pages that are being fetched.</summary>
    internal void BeginLoad(long pages)
    {
        Take(pages);
        _loading += pages;
    }

    internal void EndLoad(long pages) => _loading -= pages;

    /// <summary>Nothing can be evicted, so faults go ahead and the kernel decides whether they fit.</summary>
    internal void Overdraw(long pages) => _overdraft = pages;
}
