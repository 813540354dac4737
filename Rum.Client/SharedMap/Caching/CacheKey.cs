using System.Buffers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Unicode;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Caching;

/// <summary>Turns any string into a key of the map, a stored format.</summary>
internal static class CacheKey
{
    /// <summary>Begins hashes, and the cache's own keys.</summary>
    public const string ReservedPrefix = "rum-sha256:";

    /// <summary>The key itself, or its hash if it is too long, is not valid Unicode, or looks like a hash.</summary>
    public static string Of(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        OperationStatus encoded = Utf8.FromUtf16(
            key,
            stackalloc byte[MapLimits.KeyBytesMax],
            out _,
            out _,
            replaceInvalidSequences: false
        );
        return encoded == OperationStatus.Done && !key.StartsWith(ReservedPrefix, StringComparison.Ordinal)
            ? key
            : ReservedPrefix + Convert.ToHexString(SHA256.HashData(MemoryMarshal.AsBytes(key.AsSpan())));
    }
}
