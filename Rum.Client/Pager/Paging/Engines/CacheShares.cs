namespace Rum.Pager.Paging;

/// <summary>
/// Plans how the cache is divided among engines, so that it behaves like one cache. Unused pages go to the engines that
/// need them first. Once all are in use, each page that arrives is paid for by all engines in proportion to their
/// shares, and counts most if it was evicted recently.
/// </summary>
internal sealed class CacheShares(int sharePagesMin)
{
    /// <summary>The <see cref="Usage.Demand"/> of a page that was evicted recently; any other page adds 1.</summary>
    internal const int RefaultDemand = 4;

    // Smaller moves are noise, and each costs the engine a command.
    private const int MoveMin = 64;

    private readonly Usage[] _before = new Usage[LaneSet.Max];
    private readonly double[] _credit = new double[LaneSet.Max];

    /// <summary>
    /// Writes the pages that each engine should get (positive) or may give (negative). Returns whether any engine has
    /// been active since the last call.
    /// </summary>
    internal bool Plan(ReadOnlySpan<Usage> engines, Span<int> moves)
    {
        (long demand, long unused, int blocked, int cachePages) = (0, 0, 0, 0);
        for (int i = 0; i < engines.Length; i++)
        {
            demand += engines[i].Demand - _before[i].Demand;
            unused += engines[i].Unused;
            cachePages += engines[i].Share;
            blocked += IsBlocked(engines[i], _before[i]) ? 1 : 0;
        }

        bool active = demand > 0;
        int mean = (int)(unused / engines.Length);
        for (int i = 0; i < engines.Length; i++)
        {
            (Usage now, Usage before) = (engines[i], _before[i]);
            double gained = now.Demand - before.Demand - ((double)demand * now.Share / cachePages);
            _credit[i] = Math.Clamp(_credit[i] + (gained / RefaultDemand), -cachePages / 8.0, cachePages / 8.0);
            if (blocked > 0)
                moves[i] = IsBlocked(now, before) ? Math.Max(now.Share, sharePagesMin) : -now.Share / 4;
            else if (mean >= MoveMin)
                (moves[i], _credit[i]) = (ShareOfUnused(now, before, mean), 0);
            else
                moves[i] = Math.Abs(_credit[i]) >= MoveMin ? (int)_credit[i] : 0;
            active |= now.LacksCapacity;
            _before[i] = now;
        }

        return active;
    }

    /// <summary>Records the pages that an engine really got or gave.</summary>
    internal void Moved(int engine, int pages) =>
        _credit[engine] -= Math.Clamp(pages, Math.Min(_credit[engine], 0), Math.Max(_credit[engine], 0));

    // Its pages are all pinned, or wait for a silo.
    private static bool IsBlocked(in Usage now, in Usage before) =>
        now.LacksCapacity && before.LacksCapacity && now.Evictions == before.Evictions;

    // Those with more than the mean give, but only to one that is running out.
    private static int ShareOfUnused(in Usage now, in Usage before, int mean) =>
        now.Unused > mean || (now.Unused < mean / 2 && now.Demand > before.Demand) ? mean - now.Unused : 0;

    /// <summary>One engine's use of the cache.</summary>
    /// <param name="Share">The pages that it may use.</param>
    /// <param name="Unused">Those that it could give without evicting.</param>
    /// <param name="Demand">Rises with each page that it maps.</param>
    /// <param name="Evictions">The pages that it has evicted.</param>
    /// <param name="LacksCapacity">Whether a fetch or a command is waiting while no page is free.</param>
    internal readonly record struct Usage(int Share, int Unused, long Demand, long Evictions, bool LacksCapacity);
}
