namespace Rum.Pager.Paging;

/// <summary>When the engine must look after what waits. One thread sets it, any may ask.</summary>
internal sealed class PagerAlarm
{
    /// <summary>While something waits the engine looks after it so often.</summary>
    internal const long TickNs = 250_000_000;

    /// <summary>What waits is told so often.</summary>
    internal const long ReportEveryNs = 1_000_000_000;

    private long _nextNs = long.MaxValue;

    /// <summary>By the mapper's clock; <see cref="long.MaxValue"/>: nothing is due.</summary>
    internal long NextNs => Volatile.Read(ref _nextNs);

    /// <summary>Is due at that time at the latest.</summary>
    internal void Arm(long atNs) => _nextNs = Math.Min(_nextNs, atNs);

    internal void Clear() => _nextNs = long.MaxValue;
}
