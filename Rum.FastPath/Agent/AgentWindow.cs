namespace Rum.FastPath.Agent;

/// <summary>
/// The bytes that one program has in flight in one direction. Silos grant credits too, but a program may ignore them,
/// and would then fill the queues that it shares with the others.
/// </summary>
/// <remarks>
/// Lost frames are never answered, so the count drifts upward. A full window therefore stays closed until it is nearly
/// empty or until replies stop, which resets it: the drift can never keep a program at a trickle.
/// </remarks>
internal struct AgentWindow
{
    /// <summary>Twice what one silo grants a session.</summary>
    public const int BytesMax = 1 << 20;

    /// <summary>After this time without a reply, the rest counts as lost. Clients retransmit no earlier.</summary>
    public const long QuietNs = 5_000_000;

    private const int ReopenBytes = BytesMax / 4;

    private long _bytes;
    private long _activeNs;
    private bool _closed;

    public bool IsOpen(long nowNs)
    {
        if (_closed && nowNs - _activeNs >= QuietNs)
            (_closed, _bytes) = (false, 0);
        return !_closed;
    }

    public void Add(long bytes, long nowNs)
    {
        (_bytes, _activeNs) = (_bytes + bytes, nowNs);
        _closed = _bytes >= BytesMax;
    }

    public void Remove(long bytes, long nowNs)
    {
        (_bytes, _activeNs) = (Math.Max(0, _bytes - bytes), nowNs);
        _closed &= _bytes > ReopenBytes;
    }
}
