using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;

namespace Rum.SharedMap.Caching;

/// <summary>ASP.NET Core's distributed cache on a shared map. Any thread.</summary>
internal sealed class SharedCache : IBufferDistributedCache, IDisposable
{
    private readonly CacheEntries _entries;

    // Synchronous callers may occupy the thread pool, so they have a connection that does not need it.
    private readonly CacheEntries _blocking;

    public SharedCache(RumSharedMapOptions settings)
    {
        var writer = new CacheWriter();
        (_entries, _blocking) = (new(new(settings), writer), new(new(settings, blocks: true), writer));
    }

    internal RumSharedMap Map => _entries.Map;

    public byte[]? Get(string key) => _blocking.GetAsync(key, default).GetAwaiter().GetResult();

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => _entries.GetAsync(key, token);

    public bool TryGet(string key, IBufferWriter<byte> destination) => TryCopy(Get(key), destination);

    public async ValueTask<bool> TryGetAsync(
        string key,
        IBufferWriter<byte> destination,
        CancellationToken token = default
    ) => TryCopy(await _entries.GetAsync(key, token).ConfigureAwait(false), destination);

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
        return _entries.SetAsync(key, new ReadOnlySequence<byte>(value), options, token);
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        _blocking.SetAsync(key, value, options, default).GetAwaiter().GetResult();

    public ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    ) => new(_entries.SetAsync(key, value, options, token));

    public void Refresh(string key) => _blocking.RefreshAsync(key, default).GetAwaiter().GetResult();

    public Task RefreshAsync(string key, CancellationToken token = default) => _entries.RefreshAsync(key, token);

    public void Remove(string key) => _blocking.RemoveAsync(key, default).GetAwaiter().GetResult();

    public Task RemoveAsync(string key, CancellationToken token = default) => _entries.RemoveAsync(key, token);

    public void Dispose()
    {
        _entries.Map.Dispose();
        _blocking.Map.Dispose();
    }

    private static bool TryCopy(byte[]? value, IBufferWriter<byte> destination)
    {
        if (value is not null)
            destination.Write(value);
        return value is not null;
    }
}
