namespace Rum.Pager.Jobs;

/// <summary>
/// A fork that waits until the cache has made room for the child's page tables and mover. A process can fork much
/// faster than shared pages can leave.
/// </summary>
internal sealed class ForkWait : IDisposable
{
    // The kernel and the pager each need 8 bytes for a page.
    private const long PagesPerTablePage = 256,
        MoverPages = 256;

    // It goes on when no page has left for so long, and none waits for a silo. Writes report their own waits.
    private const long PatienceNs = 200_000_000;

    private readonly JobBudget _budget;
    private long _pages;
    private (long Count, long AtNs) _evictions = (-1, 0);

    internal ForkWait(JobBudget budget, JobProcess parent, long nowNs)
    {
        (_budget, _pages) = (budget, parent.Table.Used / PagesPerTablePage + MoverPages);
        budget.ForkPages += _pages;
        budget.Measure(nowNs, thorough: false);
    }

    /// <summary>Takes the job's total of evictions. Once it has returned true, it always does.</summary>
    internal bool IsOver(long evictions, bool isWriting, long nowNs)
    {
        if (evictions != _evictions.Count || isWriting)
            _evictions = (evictions, nowNs);
        if (_budget.HasReserve || _budget.IsExhausted || nowNs - _evictions.AtNs >= PatienceNs)
            Dispose();
        return _pages == 0;
    }

    public void Dispose() => (_budget.ForkPages, _pages) = (_budget.ForkPages - _pages, 0);
}
