namespace Rum.Pager.Paging;

/// <summary>
/// The signal of use. The pager sees no access to a mapped page, and making it see one costs a fault; but how soon an
/// evicted page is needed again, its refault distance, it learns for nothing. A page gains heat each time that it is
/// demanded soon, and loses some each time that it comes late. Scans never heat a page.
/// </summary>
/// <remarks>
/// A page's history has 16 bits: its heat, and above that the tick of its eviction; all zero: never evicted. Ticks wrap
/// after 512 caches of evictions, so one in a thousand of the pages that were away for longer is taken for warm.
/// </remarks>
internal sealed class RefaultHistory(int cachePages)
{
    internal const int HeatMax = 6;

    private const int HeatBits = 3,
        Ticks = (1 << (16 - HeatBits)) - 1,
        TicksPerCache = 16;

    // Back within half a cache of evictions.
    private const int SoonTicks = TicksPerCache / 2;

    private long _evictions;

    private int Tick => 1 + (int)(_evictions * TicksPerCache / cachePages % Ticks);

    /// <summary>The history of a page that is evicted now.</summary>
    internal ushort Evicted(int heat)
    {
        _evictions++;
        return (ushort)(Tick << HeatBits | heat);
    }

    /// <summary>Whether a page that comes back now does so soon.</summary>
    internal bool IsSoon(ushort history) => history != 0 && (Tick + Ticks - (history >> HeatBits)) % Ticks < SoonTicks;

    /// <summary>The heat of a page that comes back now.</summary>
    internal int HeatOf(ushort history, Arrival arrival)
    {
        // Else the end of an announced range would evict its beginning, where most of the cache is hot.
        if (arrival == Arrival.Announced)
            return HeatMax;
        int heat = history & ((1 << HeatBits) - 1);
        if (!IsSoon(history))
            return Math.Max(heat - 1, 0);
        // Nobody sees whether a guess is used: it is no reason for more heat, nor for less.
        return arrival == Arrival.Demanded ? Math.Min(heat + 1, HeatMax) : heat;
    }
}
