using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>The faults that wait for a page, and how they end: resolved, and timed then, or given up.</summary>
internal sealed class FaultWaiters(
    IPageMapper mapper,
    IPagerEvents events,
    PagerAlarm alarm,
    PagerCounts counts,
    FaultSamples? samples
)
{
    /// <summary>A page can't be had, and why.</summary>
    internal event Action<Region, long, PageStatus>? Failed;

    internal int Count { get; private set; }

    /// <summary>How long the resolved ones took.</summary>
    internal TimeHistogram Times { get; } = new();

    /// <summary>One more waits: the timers must run even if nothing else happens.</summary>
    internal void Add(long nowNs)
    {
        Count++;
        if (alarm.NextNs == long.MaxValue)
            alarm.Arm(nowNs + PagerAlarm.TickNs);
    }

    internal void Remove(int faults = 1) => Count -= faults;

    /// <summary>Counts faults that have their page, whether they had to wait or not.</summary>
    internal void Resolved(Region region, long page, long sinceNs, long nowNs, int faults = 1)
    {
        counts.Faults += faults;
        Times.Add(nowNs - sinceNs);
        samples?.Add(region.Segment, page, sinceNs, nowNs);
    }

    /// <summary>
    /// Ends a wait without the page. A thread that <paramref name="touches"/> it gets SIGBUS, as do those after it.
    /// </summary>
    internal void GiveUp(Region region, in PageTrouble trouble, bool touches)
    {
        Remove();
        events.GaveUp(trouble);
        Failed?.Invoke(region, trouble.Page, trouble.Status);
        if (!touches)
            return;
        region.Poisoned = true;
        mapper.Poison(region.AddressOf(trouble.Page));
    }
}
