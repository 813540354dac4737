namespace Rum.Pager.Paging;

/// <summary>
/// Estimates the faults and the waiting that a larger cache would have spared. Its extra room would hold the pages that
/// left last, so a page's distance is the number of pages that left after it and are still away. Time is counted in the
/// ticks of
/// <see cref="EvictionPolicy"/>.
/// </summary>
internal sealed class RefaultDistances(CacheRoom room)
{
    // Pages that left longer ago count as having left in the oldest of these ticks.
    private const int Ticks = 256;

    // The extra room for which the spared time is summed, in sixteenths of the cache. The ticks reach no further.
    private static readonly int[] Extras = [1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 48, 64, 96, 128];

    private readonly double[] _sparedNs = new double[Extras.Length];

    // By age in ticks: the pages that are still away, and their distance as of the last tick.
    private readonly long[] _away = new long[Ticks],
        _distances = new long[Ticks];
    private double _cachePagesSum;
    private long _faults;

    /// <summary>The faults that 1.5 times the cache would have spared.</summary>
    internal double SparedByHalfMore { get; private set; }

    /// <summary>The same for twice the cache.</summary>
    internal double SparedByTwice { get; private set; }

    /// <summary>
    /// The cache's mean size at the faults on evicted pages, or 0. A single size can be far off, because a program
    /// that frees memory gets room before its table follows.
    /// </summary>
    internal long CachePages { get; private set; }

    internal void Left(int age) => _away[Limit(age)]++;

    internal void Tick()
    {
        _away[^2] += _away[^1];
        _away.AsSpan(..^1).CopyTo(_away.AsSpan(1));
        long later = _away[0] = 0;
        for (int age = 0; age < Ticks; later += _away[age++])
            _distances[age] = later + _away[age] / 2;
    }

    /// <summary>After a fork, a page can return more than once.</summary>
    internal void Returned(int age) => _away[Limit(age)] -= Math.Sign(_away[Limit(age)]);

    internal void Faulted(int age, bool byScan, long waitedNs)
    {
        CachePages = (long)((_cachePagesSum += room.Size) / ++_faults);
        SparedByHalfMore += ChanceOfHit(_distances[Limit(age)], room.Size / 2 + 1, byScan);
        SparedByTwice += ChanceOfHit(_distances[Limit(age)], room.Size + 1, byScan);
        for (int i = 0; i < Extras.Length; i++)
            _sparedNs[i] += waitedNs * ChanceOfHit(_distances[Limit(age)], room.Size * Extras[i] / 16 + 1, byScan);
    }

    /// <summary>The further pages of cache that would have spared so much waiting; null if none would.</summary>
    internal long? ExtraPagesToSpare(double waitedNs)
    {
        int i = Array.FindIndex(_sparedNs, spared => spared >= waitedNs);
        if (i < 0 || CachePages == 0 || waitedNs <= 0)
            return null;
        (int extra, double sparedNs) = i == 0 ? default : (Extras[i - 1], _sparedNs[i - 1]);
        return (long)(
            double.Lerp(extra, Extras[i], (waitedNs - sparedNs) / (_sparedNs[i] - sparedNs)) * CachePages / 16
        );
    }

    private static int Limit(int age) => Math.Min(age, Ticks - 1);

    // Of a loop, the policy keeps the part that fits. Otherwise it only approximates LRU, and loses some pages that
    // would just fit, unless nearly all would. The curves for that were fitted to the benchmark's programs.
    private double ChanceOfHit(long distance, double extraPages, bool byScan)
    {
        double ratio = distance / extraPages;
        if (byScan)
            return 1 / Math.Max(ratio, 1);
        double pressure = Math.Clamp(3 * (1 - extraPages / (_distances[^1] + 1)), 0, 1);
        return ratio >= 1 ? 0 : 1 - pressure * ratio * ratio * ratio;
    }
}
