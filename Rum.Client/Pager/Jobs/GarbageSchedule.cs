namespace Rum.Pager.Jobs;

/// <summary>
/// Decides when the pager collects its garbage. The runtime would let many megabytes pile up, for example from
/// attempts to connect. They take room from the cache, and during an outage no page can make room for them.
/// </summary>
internal sealed class GarbageSchedule
{
    // A collection holds faults up for about a millisecond.
    private const long PauseNs = 500_000_000,
        GarbageBytesMax = 256 << 10;

    private long _allocated;
    private long _nextNs;

    /// <summary>Takes the total of allocated bytes.</summary>
    internal bool IsDue(long allocated, long nowNs)
    {
        if (nowNs < _nextNs || allocated - _allocated < GarbageBytesMax)
            return false;
        (_allocated, _nextNs) = (allocated, nowNs + PauseNs);
        return true;
    }
}
