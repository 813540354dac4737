using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Caching;

/// <summary>The operations of a cache over one connection. Any thread.</summary>
internal sealed class CacheEntries(RumSharedMap map, CacheWriter writer)
{
    private readonly TagMarks _marks = new(map, writer);

    public RumSharedMap Map => map;

    public async Task<byte[]?> GetAsync(string key, CancellationToken token)
    {
        string stored = CacheKey.Of(key);
        return (await map.GetAsync(stored, token).ConfigureAwait(false))?.Value
            ?? (TagMarks.IsMark(key) ? await _marks.ReadAbsentAsync(stored, token).ConfigureAwait(false) : null);
    }

    public async Task SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        TimeSpan? absolute = options.AbsoluteExpiration - DateTimeOffset.UtcNow,
            relative = options.AbsoluteExpirationRelativeToNow;
        var expiry = new RumMapExpiry(absolute < relative ? absolute : relative ?? absolute, options.SlidingExpiration);
        // The new value is refused below, and the old one is outdated all the same.
        if (value.Length > RumSharedMap.MaxValueBytes || expiry.Lifetime <= TimeSpan.Zero)
            await RemoveAsync(key, token).ConfigureAwait(false);
        string stored = CacheKey.Of(key);
        MapRequest set = RumSharedMap.SetRequest(stored, value.IsSingleSegment ? value.First : value.ToArray(), expiry);
        if (TagMarks.IsMark(key))
            await _marks.WriteAsync(stored, set, token).ConfigureAwait(false);
        else
            await SetEvictableAsync(set with { Flags = MapFlags.Evictable }, token).ConfigureAwait(false);
    }

    public Task RefreshAsync(string key, CancellationToken token) => map.RefreshAsync(CacheKey.Of(key), token).AsTask();

    public Task RemoveAsync(string key, CancellationToken token) =>
        writer.WriteAsync(map.Client, RumSharedMap.Request(MapOperation.Remove, CacheKey.Of(key)), token);

    private async Task SetEvictableAsync(MapRequest set, CancellationToken token)
    {
        try
        {
            await writer.WriteAsync(map.Client, set, token).ConfigureAwait(false);
        }
        catch (RumSharedMapException e) when (e.Error == RumSharedMapError.OutOfMemory)
        {
            if (!await _marks.TryMakeSpaceAsync(token).ConfigureAwait(false))
                throw;
            await writer.WriteAsync(map.Client, set, token).ConfigureAwait(false);
        }
    }
}
