namespace Rum.Grains.Maps.Store;

/// <summary>What the partitions of one map have counted on this silo. Any thread.</summary>
internal sealed class MapCounters
{
    private long _hits,
        _misses,
        _evictions;

    public long Hits => Volatile.Read(ref _hits);

    public long Misses => Volatile.Read(ref _misses);

    public long Evictions => Volatile.Read(ref _evictions);

    public void CountGet(bool hit) => Interlocked.Increment(ref hit ? ref _hits : ref _misses);

    public void CountEviction() => Interlocked.Increment(ref _evictions);
}
