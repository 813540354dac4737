using System.Numerics;

namespace Rum.Collections;

/// <summary>
/// The page of each bucket by the leading bits of a tag (extendible hashing). It is local, so a lookup fetches one
/// page. One thread may change it while others read.
/// </summary>
internal sealed class BucketDirectory(int firstDepth)
{
    internal const int DepthMax = 28;

    // Beyond so many places for each bucket, the hashes are not random.
    private const int SkewBitsMax = 12;
    private const int Versions = 1024;

    private readonly int[] _versions = new int[Versions];
    private volatile int[] _pages = new int[1 << firstDepth];

    /// <summary>Including those that have no page yet.</summary>
    internal long Buckets { get; set; } = 1L << firstDepth;

    /// <summary>0: the bucket has the first depth, and is empty.</summary>
    internal int this[uint tag]
    {
        get
        {
            int[] pages = _pages;
            return Volatile.Read(ref pages[(ulong)tag * (uint)pages.Length >> 32]);
        }
    }

    /// <summary>How many tags a bucket of this depth has.</summary>
    internal static long WidthOf(int depth) => 1L << (32 - depth);

    internal bool Permits(int depth) => depth <= Math.Min(DepthMax, BitOperations.Log2((ulong)Buckets) + SkewBitsMax);

    internal void Set(in PageRecord bucket)
    {
        int[] pages = _pages;
        if (pages.Length < 1 << bucket.Depth)
        {
            int times = (1 << bucket.Depth) / pages.Length;
            int[] longer = new int[1 << bucket.Depth];
            for (int i = 0; i < longer.Length; i++)
                longer[i] = pages[i / times];
            _pages = pages = longer;
        }
        int first = (int)((ulong)bucket.FirstTag * (uint)pages.Length >> 32);
        for (int i = 0; i < pages.Length >> bucket.Depth; i++)
            Volatile.Write(ref pages[first + i], bucket.Page);
    }

    /// <summary>
    /// Odd while the bucket in a page changes. A copy is valid if this was even and has stayed the same.
    /// </summary>
    internal int VersionOf(int page) => Volatile.Read(ref _versions[page & (Versions - 1)]);

    /// <summary>Called before and after a change.</summary>
    internal void Advance(int page) => Interlocked.Increment(ref _versions[page & (Versions - 1)]);

    /// <summary>It is replaced, so no copy is valid any more.</summary>
    internal void Retire()
    {
        for (int page = 0; page < Versions; page++)
            Advance(page);
    }
}
