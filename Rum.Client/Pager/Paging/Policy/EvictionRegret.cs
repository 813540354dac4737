namespace Rum.Pager.Paging;

/// <summary>
/// What it costs to take room from resident pages, judged by the faults on pages that left lately. Time is counted in
/// the ticks of <see cref="EvictionPolicy"/>.
/// </summary>
internal sealed class EvictionRegret(CacheRoom room)
{
    internal const int TicksPerCache = 32,
        SoonTicks = TicksPerCache / 2;

    // A longer time would blame the present evictions for those of the program's previous phase.
    private const int LatestTicks = TicksPerCache / 4;

    private const int RememberedFaults = 256;

    // Evicted pages may all return late, as in a loop, and are still not free to displace.
    private const double RefaultsMin = 0.16,
        DecayPerTick = 0.95;

    // The share of faults that are on pages which left within LatestTicks.
    private double _latest;

    // The highest recent percentage of evictions that were followed by a fault within SoonTicks.
    private double _percent;
    private long _soonAtTick;

    /// <summary>Faults on pages that had left only a short while before.</summary>
    internal long SoonFaults { get; private set; }

    /// <summary>The chance that the next fault is on a given page which was evicted lately.</summary>
    internal double RefaultChance =>
        Math.Max(_latest * TicksPerCache / LatestTicks, RefaultsMin) / Math.Max(room.Size, 1);

    /// <summary>1 while evicted pages stay away. Scans get so many times less of the cache.</summary>
    internal int Tightness => 1 + (int)_percent;

    /// <summary>Whether at least 1% of the evicted pages soon fault.</summary>
    internal bool IsTight => Tightness > 1;

    /// <summary>A page has faulted outside any scan, so many ticks after it left.</summary>
    internal void Faulted(int away)
    {
        SoonFaults += away < SoonTicks ? 1 : 0;
        _latest += ((away < LatestTicks ? 1 : 0) - _latest) / RememberedFaults;
    }

    internal void Tick()
    {
        double percent = 100.0 * (SoonFaults - _soonAtTick) * TicksPerCache / Math.Max(room.Size, 1);
        (_percent, _soonAtTick) = (Math.Clamp(percent, _percent * DecayPerTick, 100), SoonFaults);
    }
}
