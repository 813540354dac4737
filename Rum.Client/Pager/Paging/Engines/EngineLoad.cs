namespace Rum.Pager.Paging;

/// <summary>
/// Decides when an engine should hand half of its work to a new one: it has had a backlog for a while, of the faults of
/// several threads, in lanes that can be divided. Used by the engine's thread.
/// </summary>
internal sealed class EngineLoad(LaneSet lanes, Func<nint, int> laneOf)
{
    internal const long WindowNs = 20_000_000;

    /// <summary>So many overloaded windows in a row ask for an engine.</summary>
    internal const int Windows = 3;

    // A thread pool that passes one task from thread to thread stays below this.
    private const int ThreadChangesMin = 8;

    // Pages for each batch of faults. With fewer, a fault waits less for the engine than it would for being forwarded.
    private const int BacklogMin = 3;

    // The lighter half must have at least this part of the faults.
    private const int LighterPart = 8;

    // Sampled whenever the faulting thread changes.
    private readonly long[] _faults = new long[LaneSet.Max];
    private long _startNs;
    private long _busyNs;
    private int _thread;
    private int _threadChanges;
    private int _batches;
    private long _pages;
    private int _overloaded;
    private uint _offer;

    /// <summary>The lanes that a new engine should take, once; 0 for none. Any thread.</summary>
    internal uint TakeOffer() => Interlocked.Exchange(ref _offer, 0);

    /// <summary>Whether <see cref="Worked"/> is of interest. It never is for one faulting thread.</summary>
    internal bool IsMeasuring => _threadChanges > 0;

    internal void Faulted(int thread, nint address)
    {
        if (thread == _thread)
            return;
        (_thread, _threadChanges) = (thread, _threadChanges + 1);
        _faults[laneOf(address)]++;
    }

    /// <summary>
    /// Counts work that ended now, on a new batch of faults or on replies. <paramref name="pages"/>: all that the
    /// engine has brought in so far. Returns whether there is a new offer.
    /// </summary>
    internal bool Worked(long sinceNs, long nowNs, bool isBatch, long pages)
    {
        _batches += isBatch ? 1 : 0;
        _busyNs += nowNs - sinceNs;
        long elapsed = nowNs - _startNs;
        if (elapsed < WindowNs)
            return false;
        bool isBusy = 2 * _busyNs >= elapsed && pages - _pages >= (long)BacklogMin * _batches;
        _overloaded = isBusy && _threadChanges >= ThreadChangesMin ? _overloaded + 1 : 0;
        (_startNs, _busyNs, _threadChanges, _batches, _pages) = (nowNs, 0, 0, 0, pages);
        uint offer = 0;
        if (_overloaded == Windows)
            (offer, _overloaded) = (Halve(lanes, _faults), 0);
        if (_overloaded == 0)
        {
            Array.Clear(_faults);
            Volatile.Write(ref _offer, offer);
        }

        return offer != 0;
    }

    /// <summary>
    /// Deals the lanes to two halves, the busiest first. Returns the half without the home lane; 0 if one half would
    /// have nearly all faults.
    /// </summary>
    internal static uint Halve(LaneSet lanes, ReadOnlySpan<long> faults)
    {
        (long first, long second, uint ofSecond) = (0, 0, 0);
        for (uint left = lanes.Mask; left != 0; )
        {
            int busiest = -1;
            for (int lane = 0; lane < lanes.Count; lane++)
                if ((left >> lane & 1) != 0 && (busiest < 0 || faults[lane] > faults[busiest]))
                    busiest = lane;
            left &= ~(1u << busiest);
            // Lanes without faults count too, so that they are divided as well.
            if (first <= second)
                first += faults[busiest] + 1;
            else
                (second, ofSecond) = (second + faults[busiest] + 1, ofSecond | 1u << busiest);
        }

        if (Math.Min(first, second) * LighterPart < first + second)
            return 0;
        return (ofSecond >> lanes.Home & 1) == 0 ? ofSecond : lanes.Mask & ~ofSecond;
    }
}
