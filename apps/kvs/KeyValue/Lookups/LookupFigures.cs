namespace Rum.KeyValue.Lookups;

/// <summary>How many keys that clients and scripts read existed, and how many did not. Any thread.</summary>
internal sealed class LookupFigures
{
    private long _hits,
        _misses;

    public long Hits => Volatile.Read(ref _hits);

    public long Misses => Volatile.Read(ref _misses);

    public void Add(long hits, long misses)
    {
        if (hits > 0)
            Interlocked.Add(ref _hits, hits);
        if (misses > 0)
            Interlocked.Add(ref _misses, misses);
    }

    public void Reset()
    {
        Volatile.Write(ref _hits, 0);
        Volatile.Write(ref _misses, 0);
    }
}
