using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>The buckets of a database's index: a cache line for each key, whose last word is the key's lock.</summary>
internal sealed unsafe class IndexBuckets
{
    private const int BucketBits = 6,
        LockAt = 56;

    // A lock is negative while somebody has it alone; below that it counts who share it.
    private const long Sharer = 1L << 48,
        Sharers = long.MaxValue & -Sharer;

    private readonly byte* _buckets;
    private readonly long _mask;

    /// <summary>For a database whose index keeps its size, after it was recovered.</summary>
    public IndexBuckets(GarnetDatabase database)
    {
        (nint buckets, _mask) = Internals.IndexOf(database);
        _buckets = (byte*)buckets;
    }

    /// <summary>The number of a key's bucket.</summary>
    public long Of(ReadOnlySpan<byte> key) => SpanByteComparer.StaticGetHashCode64(key) & _mask;

    /// <summary>
    /// Fetches a key's bucket from memory while the commands before it are still being read: the engine would wait for
    /// one after the other.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Fetch(ReadOnlySpan<byte> key)
    {
        if (Sse.IsSupported)
            Sse.Prefetch0(_buckets + (Of(key) << BucketBits));
    }

    /// <summary>Keeps writers of a bucket's keys out, as a reader does. False: not just now.</summary>
    public bool TryLock(long bucket)
    {
        long word = Volatile.Read(ref LockOf(bucket));
        return word is >= 0 and < Sharers
            && Interlocked.CompareExchange(ref LockOf(bucket), word + Sharer, word) == word;
    }

    /// <summary>Ends that; any thread may.</summary>
    public void Unlock(long bucket) => Interlocked.Add(ref LockOf(bucket), -Sharer);

    private ref long LockOf(long bucket) => ref *(long*)(_buckets + (bucket << BucketBits) + LockAt);
}
