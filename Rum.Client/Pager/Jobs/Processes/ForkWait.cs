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

    private const long PatienceNs = 200_000_000;

    private readonly JobBudget _budget;
    private readonly long _sinceNs;
    private long _pages;

    internal ForkWait(JobBudget budget, JobProcess parent, long nowNs)
    {
        (_budget, _sinceNs, _pages) = (budget, nowNs, parent.Table.Used / PagesPerTablePage + MoverPages);
        budget.ForkPages += _pages;
        budget.Measure(nowNs, thorough: false);
    }

    /// <summary>Once it has returned true, it always does.</summary>
    internal bool IsOver(RoomWait roomWait, long nowNs)
    {
        if (_pages == 0 || _budget.HasReserve || _budget.IsExhausted || roomWait.GivesUp(_sinceNs, PatienceNs, nowNs))
            Dispose();
        return _pages == 0;
    }

    public void Dispose() => (_budget.ForkPages, _pages) = (_budget.ForkPages - _pages, 0);
}
