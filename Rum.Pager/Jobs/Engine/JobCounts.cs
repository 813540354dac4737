using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>The counters of a job, with the meanings of <see cref="PagerStatistics"/>.</summary>
internal sealed class JobCounts(Func<long> clockNs)
{
    internal PagerCounts Pages { get; } = new();

    internal TimeHistogram FaultTimes { get; } = new();

    /// <summary>Pages that were fetched or filled ahead of scans.</summary>
    internal long BroughtAhead { get; set; }

    /// <summary>A fault has its page. Returns the time.</summary>
    internal long Resolved(long sinceNs)
    {
        long nowNs = clockNs();
        Pages.Faults++;
        FaultTimes.Add(nowNs - sinceNs);
        return nowNs;
    }

    /// <summary>Any thread; the values are then those of slightly different moments.</summary>
    internal PagerStatistics Snapshot(CacheRoom room, int waiting) =>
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
            ResidentBytes = room.Local << Layout.PageShift,
            CacheBytes = room.Size << Layout.PageShift,
            FaultsWaiting = waiting,
            FaultNs = FaultTimes.Snapshot(),
        };
}
