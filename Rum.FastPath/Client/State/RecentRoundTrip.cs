namespace Rum.FastPath.Client;

/// <summary>
/// The shortest of the last three round trips. A standing queue delays all of them, whereas a silo's pause or a
/// reordered packet does not.
/// </summary>
internal struct RecentRoundTrip
{
    private long _lastNs,
        _beforeLastNs;

    /// <summary>0 before the third sample.</summary>
    public long Ns { get; private set; }

    public void Add(long sampleNs)
    {
        Ns = Math.Min(sampleNs, Math.Min(_lastNs, _beforeLastNs));
        (_beforeLastNs, _lastNs) = (_lastNs, sampleNs);
    }
}
