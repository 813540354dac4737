namespace Rum.Pager.Jobs;

/// <summary>
/// Decides how many pages leave although they fit. Time earns credit at the permitted share, waiting spends it, and
/// pages leave in proportion to what is left.
/// </summary>
internal sealed class StallLimit(double share)
{
    // With full credit, one percent of the local pages leaves each second.
    private const double LeavingPerNs = 0.01 / 1e9;

    // Credit and debt are at most what these times earn. A phase that needs its pages back thus pauses eviction.
    private const long CreditNs = 2_000_000_000,
        DebtNs = 30_000_000_000;

    // What a fault costs its thread before the pager sees it, and afterwards.
    private const long KernelNs = 20_000;

    private (long NowNs, long WaitedNs) _last;
    private double _creditNs;

    /// <summary>Takes the job's totals, and returns how many pages should leave until the next call.</summary>
    internal int PagesToEvict(long localPages, long faults, long waitedNs, long nowNs)
    {
        waitedNs += faults * KernelNs;
        // A job that was suspended has earned nothing meanwhile.
        long elapsedNs = Math.Min(nowNs - _last.NowNs, CreditNs / 4);
        _creditNs = Math.Clamp(
            _creditNs + elapsedNs * share - (waitedNs - _last.WaitedNs),
            -DebtNs * share,
            CreditNs * share
        );
        _last = (nowNs, waitedNs);
        return (int)
            Math.Ceiling(
                Math.Max(localPages, 0) * elapsedNs * LeavingPerNs * Math.Max(_creditNs, 0) / (CreditNs * share)
            );
    }
}
