using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>Reports the faults and writes of an engine that wait for long, and gives up hopeless faults.</summary>
internal sealed class LongWaits(PagerCore core, CacheMemory cache, IPagerEvents events, PagerEngineOptions options)
{
    // A look at all pages takes about a hundredth of the first pause. Each later one is twice as long.
    private const long RetryNsPerPage = 20_000;

    private long _reportNs;
    private long _pauseNs;
    private long _evictionsWhenStuck = -1;

    /// <summary>When eviction is tried again after no page could leave. Holds end without notice.</summary>
    internal long RetryNs { get; private set; } = long.MaxValue;

    /// <summary>
    /// Whether no page can leave because of lost shards. Nothing may wait forever for that: it may be the very thread
    /// that would free the pages.
    /// </summary>
    internal bool IsFullOfLost =>
        cache.Free <= 0 && (_evictionsWhenStuck == core.Counts.Evictions || cache.Local == 0) && core.Writer.HasLost;

    /// <summary>After a step in which no page could leave. Returns whether that may have changed.</summary>
    internal bool TryUnstick(bool hasProgressed, long nowNs)
    {
        if (RetryNs == long.MaxValue || _evictionsWhenStuck != core.Counts.Evictions)
        {
            _pauseNs = _evictionsWhenStuck == core.Counts.Evictions ? 2 * _pauseNs : cache.Local * RetryNsPerPage;
            _pauseNs = Math.Clamp(_pauseNs, RetryNsPerPage, PagerAlarm.ReportEveryNs);
            (RetryNs, _evictionsWhenStuck) = (nowNs + _pauseNs, core.Counts.Evictions);
            core.Reader.DropHeld();
        }

        if (!hasProgressed && nowNs < RetryNs)
            return false;
        core.Evictor.Unstick();
        RetryNs = long.MaxValue;
        return true;
    }

    /// <param name="callWaits">A call has made no progress for long, so an unanswered write is reported too.</param>
    internal void Check(bool callWaits, long nowNs)
    {
        PageTrouble? read = core.Reader.Check(options.FaultTimeoutNs, nowNs),
            fault = CheckFaults(nowNs);
        if (nowNs < _reportNs)
            return;
        Report(read, nowNs);
        Report(fault, nowNs);
        Report(core.Writer.Oldest(nowNs, refusedOnly: !callWaits), nowNs);
    }

    private void Report(PageTrouble? wait, long nowNs)
    {
        if (wait is not { WaitedNs: >= PagerAlarm.ReportEveryNs } trouble)
            return;
        _reportNs = nowNs + PagerAlarm.ReportEveryNs;
        events.Waiting(trouble);
    }

    // Those that wait for room. Returns the longest wait that goes on.
    private PageTrouble? CheckFaults(long nowNs)
    {
        // Afterwards no fault waits whose page is mapped or whose region is closed.
        while (core.Faults.Resolve(nowNs)) { }
        while (core.Faults.Waiting > 0)
        {
            Fault fault = core.Faults.Oldest;
            long waitedNs = nowNs - fault.SinceNs;
            bool isLost = waitedNs >= options.GoneTimeoutNs && IsFullOfLost;
            PageStatus status = isLost ? PageStatus.Lost : PageStatus.TimedOut;
            var trouble = new PageTrouble(fault.Space.Segment!.Value, fault.Page, false, status, waitedNs, isLost);
            if (!isLost && (options.FaultTimeoutNs == 0 || waitedNs < options.FaultTimeoutNs))
                return trouble;
            events.GaveUp(trouble);
            core.Faults.GiveUpOldest();
        }

        return null;
    }
}
