using System.Buffers.Binary;
using StableHash = Rum.Core.Ring.StableHash;

namespace Rum.SharedMap.Wire;

/// <summary>The hash of a key, a stored format. High bits select the partition, and low bits the bucket.</summary>
internal static class KeyHash
{
    /// <summary>The bits that are left for buckets.</summary>
    public const int BucketBits = 60;

    public static ulong Of(ReadOnlySpan<byte> key)
    {
        ulong hash = (ulong)key.Length;
        for (; key.Length >= sizeof(ulong); key = key[sizeof(ulong)..])
            hash = StableHash.Mix(hash, BinaryPrimitives.ReadUInt64LittleEndian(key));
        ulong rest = 0;
        foreach (byte one in key)
            rest = (rest << 8) | one;
        return StableHash.Mix(hash, rest);
    }

    public static int PartitionOf(in MapRequest request) =>
        request.NamesPartition ? (int)request.Expected : (int)(Of(request.Key.Span) >> BucketBits);
}
