namespace Rum.Pager.Jobs;

/// <summary>
/// Decides when the pager collects its garbage. The runtime would let many megabytes pile up, for example from
/// attempts to connect. They count against the job's limit, and during an outage no page can make room for them.
/// </summary>
internal sealed class IdleCollector
{
    private const long IdleNs = 1_000_000_000,
        GarbageBytesMax = 512 << 10;

    private long _allocated;

    /// <summary>Takes the total of allocated bytes.</summary>
    internal bool IsDue(long idleNs, long allocated)
    {
        if (idleNs < IdleNs || allocated - _allocated < GarbageBytesMax)
            return false;
        _allocated = allocated;
        return true;
    }
}
