namespace Rum.Tests.Simulated;

/// <summary>A switch port: it sends at a fixed rate, and drops what does not fit in its queue.</summary>
internal sealed class SimulatedQueue(long bitsPerSecond, int bytesMax)
{
    private long _emptyAtNs;

    public long Passed { get; private set; }

    public long Dropped { get; private set; }

    /// <summary>False: the frame is dropped. Otherwise it has left after <paramref name="delayNs"/>.</summary>
    public bool TryAdd(int bytes, long nowNs, out long delayNs)
    {
        delayNs = Math.Max(_emptyAtNs - nowNs, 0) + NsFor(bytes);
        if (delayNs > NsFor(bytesMax))
        {
            Dropped++;
            return false;
        }
        _emptyAtNs = nowNs + delayNs;
        Passed++;
        return true;
    }

    private long NsFor(int bytes) => bytes * 8_000_000_000 / bitsPerSecond;
}
