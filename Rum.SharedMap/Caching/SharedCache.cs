using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Caching;

/// <summary>ASP.NET Core's distributed cache on a shared map. Any thread.</summary>
internal sealed class SharedCache(RumSharedMapOptions settings) : IBufferDistributedCache, IDisposable
{
    private readonly CacheWriter _writer = new();
    private readonly RumSharedMap _map = new(settings);

    // Synchronous callers may occupy the thread pool, so they have a connection that does not need it.
    private readonly RumSharedMap _blocking = new(settings, blocks: true);

    internal RumSharedMap Map => _map;

    public byte[]? Get(string key) => GetAsync(_blocking, key, default).GetAwaiter().GetResult();

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => GetAsync(_map, key, token);

    public bool TryGet(string key, IBufferWriter<byte> destination) => TryCopy(Get(key), destination);

    public async ValueTask<bool> TryGetAsync(
        string key,
        IBufferWriter<byte> destination,
        CancellationToken token = default
    ) => TryCopy((await _map.GetAsync(CacheKey.Of(key), token).ConfigureAwait(false))?.Value, destination);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Set(key, new ReadOnlySequence<byte>(value ?? throw new ArgumentNullException(nameof(value))), options);

    public Task SetAsync(
        string key,
        byte[] value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    )
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(_map, key, new ReadOnlySequence<byte>(value), options, token);
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        SetAsync(_blocking, key, value, options, default).GetAwaiter().GetResult();

    public ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    ) => new(SetAsync(_map, key, value, options, token));

    public void Refresh(string key) => _blocking.RefreshAsync(CacheKey.Of(key)).AsTask().GetAwaiter().GetResult();

    public Task RefreshAsync(string key, CancellationToken token = default) =>
        _map.RefreshAsync(CacheKey.Of(key), token).AsTask();

    public void Remove(string key) => RemoveAsync(_blocking, key, default).GetAwaiter().GetResult();

    public Task RemoveAsync(string key, CancellationToken token = default) => RemoveAsync(_map, key, token);

    public void Dispose()
    {
        _map.Dispose();
        _blocking.Dispose();
    }

    private static bool TryCopy(byte[]? value, IBufferWriter<byte> destination)
    {
        if (value is not null)
            destination.Write(value);
        return value is not null;
    }

    private static async Task<byte[]?> GetAsync(RumSharedMap map, string key, CancellationToken token) =>
        (await map.GetAsync(CacheKey.Of(key), token).ConfigureAwait(false))?.Value;

    private async Task SetAsync(
        RumSharedMap map,
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var expiry = new RumMapExpiry(
            options.AbsoluteExpirationRelativeToNow ?? options.AbsoluteExpiration - DateTimeOffset.UtcNow,
            options.SlidingExpiration
        );
        ReadOnlyMemory<byte> bytes = value.IsSingleSegment ? value.First : value.ToArray();
        MapRequest set = RumSharedMap.SetRequest(CacheKey.Of(key), bytes, expiry) with { Flags = MapFlags.Evictable };
        await _writer.WriteAsync(map.Client, set, token).ConfigureAwait(false);
    }

    private Task RemoveAsync(RumSharedMap map, string key, CancellationToken token) =>
        _writer.WriteAsync(map.Client, RumSharedMap.Request(MapOperation.Remove, CacheKey.Of(key)), token);
}
