namespace Rum.Grains.Maps.Store;

/// <summary>Goes round a table's buckets, and continues where it stopped.</summary>
internal sealed class BucketCursor(SplitLog log)
{
    private int _at;

    /// <summary>Null for a bucket that was merged.</summary>
    public Bucket? Next() => log.Buckets[_at = (_at + 1) % log.Buckets.Count];

    /// <summary>Each bucket at most once.</summary>
    public IEnumerable<Bucket> Round()
    {
        for (int left = log.Buckets.Count; left > 0; left--)
        {
            if (Next() is { } bucket)
                yield return bucket;
        }
    }
}
