namespace Rum.Pager.Paging;

/// <summary>
/// The signal of use. The pager sees no access to a mapped page, and making it see one costs a fault; but how soon an
/// evicted page is needed again, its refault distance, it learns for nothing. A page gains heat each time that it is
/// demanded soon, and loses some each time that it comes late; unless it is on <see cref="Probation"/>.
/// </summary>
/// <remarks>
/// A page's history has 16 bits: its heat, and above that the tick of its eviction; all zero: never evicted. Ticks wrap
/// after 256 caches of evictions, so one in 500 of the pages that were away for longer is taken for warm.
/// </remarks>
internal sealed class RefaultHistory(int cachePages)
{
    internal const int HeatMax = 6;

    /// <summary>In place of a heat: the page only passes through (<see cref="AdmissionDuel"/>).</summary>
    internal const int Probation = HeatMax + 1;

    /// <summary>Time is counted in evictions: so many ticks pass while as many pages go as the cache has.</summary>
    internal const int TicksPerCache = 32;

    private const int HeatBits = 3,
        Ticks = (1 << (16 - HeatBits)) - 1;

    // Back within half a cache of evictions.
    private const int SoonTicks = TicksPerCache / 2;

    private readonly AdmissionDuel _duel = new(cachePages);

    // Of a tick, in units of which it has as many as the cache has pages.
    private long _part;
    private long _now;

    // As a history has it: never 0.
    private int Tick => (int)(_now % Ticks) + 1;

    /// <summary>The history of a page that is evicted now.</summary>
    internal ushort Evicted(int heat)
    {
        for (_part += TicksPerCache; _part >= cachePages; _part -= cachePages)
            _duel.Tick(++_now);
        _duel.Evicted(_now, heat == Probation);
        return (ushort)(Tick << HeatBits | heat);
    }

    /// <summary>Whether a page that comes back now does so soon.</summary>
    internal bool IsSoon(ushort history) => history != 0 && TicksSince(history) < SoonTicks;

    /// <summary>A page is mapped; neighbours have consecutive numbers. Returns its heat.</summary>
    internal int Arrived(long page, ushort history, Arrival arrival)
    {
        int heat = history & ((1 << HeatBits) - 1);
        if (history != 0)
            _duel.Returned(_now, heat == Probation, TicksSince(history));
        // Else the end of an announced range would evict its beginning, where most of the cache is hot.
        if (arrival == Arrival.Announced)
            return HeatMax;
        if (history == 0 || arrival == Arrival.Huge)
            return 0;
        if (!_duel.Admits(_now, page, TicksSince(history)))
            return Probation;
        // Nobody sees whether a guess is used: it is no reason for more heat, nor for less.
        int gain = arrival == Arrival.Demanded ? 1 : 0;
        return Math.Clamp((heat == Probation ? 0 : heat) + (IsSoon(history) ? gain : -1), 0, HeatMax);
    }

    private int TicksSince(ushort history) => (Tick + Ticks - (history >> HeatBits)) % Ticks;
}
