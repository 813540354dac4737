using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>The counters of a job, with the meanings of <see cref="PagerStatistics"/>.</summary>
internal sealed class JobCounts
{
    internal PagerCounts Pages { get; } = new();

    internal TimeHistogram FaultTimes { get; } = new();

    /// <summary>A fault has its page.</summary>
    internal void Resolved(long sinceNs, long nowNs)
    {
        Pages.Faults++;
        FaultTimes.Add(nowNs - sinceNs);
    }

    /// <summary>Any thread; the values are then those of slightly different moments.</summary>
    internal PagerStatistics Snapshot(JobBudget budget, int waiting) =>
        new()
        {
            Faults = Pages.Faults,
            ZeroFills = Pages.ZeroFills,
            PagesFetched = Pages.Fetched,
            PagesPrefetched = Pages.Prefetched,
            PagesCopied = Pages.Copied,
            Evictions = Pages.Evictions,
            WriteBacks = Pages.WriteBacks,
            Rescues = Pages.Rescues,
            Discards = Pages.Discards,
            ResidentBytes = budget.Local << Layout.PageShift,
            CacheBytes = budget.Size << Layout.PageShift,
            FaultsWaiting = waiting,
            FaultNs = FaultTimes.Snapshot(),
        };
}
