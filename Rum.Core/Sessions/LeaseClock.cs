namespace Rum.Core.Sessions;

/// <summary>
/// The time that counts against leases. A suspended leader receives no heartbeats, and its monotonic clock may jump
/// forward even after it has resumed, so a long gap between two readings is left out. Unlike
/// <see cref="ObservedClock"/>, it needs few readings while leases are long, which lets an idle silo sleep. One thread.
/// </summary>
internal sealed class LeaseClock
{
    private const long IntervalNsMin = 100_000_000,
        IntervalNsMax = 1_000_000_000;
    private const int ReadingsPerLease = 10;

    private long? _readAtNs;
    private long _countedNs,
        _intervalNs = IntervalNsMin;

    /// <summary>Returns how soon the clock must be read again.</summary>
    public long Schedule(long shortestLeaseNs) =>
        _intervalNs = Math.Clamp(shortestLeaseNs / ReadingsPerLease, IntervalNsMin, IntervalNsMax);

    public long Read(long monotonicNs)
    {
        long gapNs = Math.Max(0, monotonicNs - (_readAtNs ?? monotonicNs));
        _readAtNs = monotonicNs;
        // A little of each gap counts, so that leases still end on a leader that is always late.
        return _countedNs += gapNs <= 2 * _intervalNs ? gapNs : IntervalNsMin;
    }
}
