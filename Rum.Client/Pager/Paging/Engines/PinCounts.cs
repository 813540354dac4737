namespace Rum.Pager.Paging;

/// <summary>The pinned pages of all engines and application threads, which have one budget. Any thread.</summary>
internal sealed class PinCounts
{
    private int _total;

    internal int Total => Volatile.Read(ref _total);

    /// <summary>Returns the new total.</summary>
    internal int Add(int pages) => Interlocked.Add(ref _total, pages);
}
