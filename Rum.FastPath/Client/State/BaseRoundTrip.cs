namespace Rum.FastPath.Client;

/// <summary>A path's round trip without queueing: the shortest of the last 10 to 20 seconds of traffic.</summary>
internal struct BaseRoundTrip
{
    private const long PeriodNs = 10_000_000_000;

    private long _periodEndNs,
        _ofPeriodNs;

    /// <summary>0 before the first sample.</summary>
    public long Ns { get; private set; }

    public void Add(long roundTripNs, long nowNs)
    {
        if (nowNs >= _periodEndNs)
            (Ns, _ofPeriodNs, _periodEndNs) = (_ofPeriodNs, roundTripNs, nowNs + PeriodNs);
        _ofPeriodNs = Math.Min(_ofPeriodNs, roundTripNs);
        Ns = Ns == 0 ? roundTripNs : Math.Min(Ns, roundTripNs);
    }
}
