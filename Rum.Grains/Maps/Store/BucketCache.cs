namespace Rum.Grains.Maps.Store;

/// <summary>Bounds the bucket pages that all partitions of a silo keep, first in, first out. Any thread.</summary>
internal sealed class BucketCache(int pagesMax)
{
    private readonly Queue<Bucket> _buckets = new();

    public void Add(Bucket bucket)
    {
        lock (_buckets)
        {
            bucket.Cached = bucket.Image;
            _buckets.Enqueue(bucket);
            if (_buckets.Count > pagesMax)
                _buckets.Dequeue().Cached = null;
        }
    }
}
