using System.Buffers;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// Lists keys in the order of their reversed hash bits. Each bucket is a range in that order, so a position stays valid
/// when buckets split and merge, and no key is skipped or listed twice.
/// </summary>
internal static class KeyScan
{
    private const int BucketsMax = 64;
    private const ulong End = 1UL << KeyHash.BucketBits;

    /// <summary>Answers <see cref="MapOperation.ListKeys"/> in a batch of its own.</summary>
    public static async Task<MapReply> RunAsync(TablePages pages, MapRequest request, long nowMs)
    {
        ulong position = (ulong)request.Version % End;
        List<Bucket> buckets = [];
        for (ulong next = position; next < End && buckets.Count < BucketsMax; next = EndOf(buckets[^1]))
            buckets.Add(pages.Log.Find(Reverse(next)));
        buckets.ForEach(pages.Use);
        await pages.LoadAsync(nowMs).ConfigureAwait(false);
        var keys = new ArrayBufferWriter<byte>();
        foreach (Bucket bucket in buckets.TakeWhile(_ => keys.WrittenCount + BucketPage.Capacity <= KeyList.BytesMax))
        {
            BucketPage entries = bucket.Entries;
            for (int at = BucketPage.First; at < entries.End; at = entries.Next(at))
            {
                ReadOnlySpan<byte> key = entries[at].Key;
                if (key.StartsWith(request.Key.Span) && Reverse(KeyHash.Of(key)) >= position)
                    KeyList.Append(keys, key);
            }
            position = EndOf(bucket);
        }
        await pages.CommitAsync().ConfigureAwait(false);
        return new MapReply(request.Id, MapStatus.Ok, (long)(position % End), keys.WrittenMemory);
    }

    private static ulong EndOf(Bucket bucket) => Reverse(bucket.Suffix) + (End >> bucket.Depth);

    private static ulong Reverse(ulong bits)
    {
        ulong reversed = 0;
        for (int bit = 0; bit < KeyHash.BucketBits; bit++)
            reversed = (reversed << 1) | ((bits >> bit) & 1);
        return reversed;
    }
}
