namespace Rum.Pager.Paging;

/// <summary>When the engine must look after what waits. One thread sets it, any may ask.</summary>
internal sealed class PagerAlarm
{
    /// <summary>While something waits the engine looks after it so often.</summary>
    internal const long TickNs = 250_000_000;

    /// <summary>What waits is told so often.</summary>
    internal const long ReportEveryNs = 1_000_000_000;

    private long _nextNs = long.MaxValue;
    private long _nextReportNs;

    /// <summary>By the mapper's clock; <see cref="long.MaxValue"/>: nothing is due.</summary>
    internal long NextNs => Volatile.Read(ref _nextNs);

    /// <summary>Is due at that time at the latest.</summary>
    internal void Arm(long atNs) => _nextNs = Math.Min(_nextNs, atNs);

    /// <summary>Whether to tell of a page now that can't be written: one for all, there may be thousands.</summary>
    internal bool MayReport(long nowNs)
    {
        if (nowNs < _nextReportNs)
            return false;
        _nextReportNs = nowNs + ReportEveryNs;
        return true;
    }

    internal void Clear() => _nextNs = long.MaxValue;
}
