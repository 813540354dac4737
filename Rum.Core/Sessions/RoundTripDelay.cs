namespace Rum.Core.Sessions;

/// <summary>
/// By how much recent round trips to one peer exceed the shortest ever, so that distance does not count. It is the
/// lower quartile, so that a pause or a burst does not count either. Allocates nothing after construction.
/// </summary>
internal sealed class RoundTripDelay
{
    /// <summary>From this delay on a silo is reported as slow.</summary>
    public const int SlowMs = 20;

    private const int Samples = 64;
    private const long FreshNs = 3_000_000_000;

    private readonly long[] _recent = new long[Samples];
    private long _count,
        _shortestNs = long.MaxValue,
        _lastNs;

    public void Add(long roundTripNs, long nowNs)
    {
        // The peer's clock, which measured its part, may run faster.
        roundTripNs = Math.Max(0, roundTripNs);
        _recent[_count++ % Samples] = roundTripNs;
        (_shortestNs, _lastNs) = (Math.Min(_shortestNs, roundTripNs), nowNs);
    }

    /// <summary>Null if the peer has not answered lately.</summary>
    public long? DelayNs(long nowNs)
    {
        if (_count == 0 || nowNs - _lastNs > FreshNs)
            return null;
        Span<long> sorted = stackalloc long[Samples];
        _recent.CopyTo(sorted);
        sorted.Sort();
        return Math.Max(0, sorted[Samples / 4] - _shortestNs);
    }
}
