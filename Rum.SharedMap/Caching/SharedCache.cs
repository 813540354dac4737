using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;

namespace Rum.SharedMap.Caching;

/// <summary>ASP.NET Core's distributed cache on a shared map, which it owns. Any thread.</summary>
internal sealed class SharedCache(RumSharedMap map) : IBufferDistributedCache, IDisposable
{
    // A cache promises no exactly-once writes, so an interrupted one is simply made again.
    private const int AttemptsMax = 3;

    public byte[]? Get(string key) => GetAsync(key).GetAwaiter().GetResult();

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        (await map.GetAsync(key, token).ConfigureAwait(false))?.Value;

    public bool TryGet(string key, IBufferWriter<byte> destination) =>
        TryGetAsync(key, destination).AsTask().GetAwaiter().GetResult();

    public async ValueTask<bool> TryGetAsync(
        string key,
        IBufferWriter<byte> destination,
        CancellationToken token = default
    )
    {
        if (await map.GetAsync(key, token).ConfigureAwait(false) is not { } entry)
            return false;
        destination.Write(entry.Value);
        return true;
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).GetAwaiter().GetResult();

    public Task SetAsync(
        string key,
        byte[] value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    )
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).AsTask().GetAwaiter().GetResult();

    public async ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var expiry = new RumMapExpiry(
            options.AbsoluteExpirationRelativeToNow ?? options.AbsoluteExpiration - DateTimeOffset.UtcNow,
            options.SlidingExpiration
        );
        ReadOnlyMemory<byte> bytes = value.IsSingleSegment ? value.First : value.ToArray();
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await map.SetAsync(key, bytes, expiry, token).ConfigureAwait(false);
                return;
            }
            catch (RumSharedMapException e) when (Repeats(e, attempt)) { }
        }
    }

    public void Refresh(string key) => RefreshAsync(key).GetAwaiter().GetResult();

    public Task RefreshAsync(string key, CancellationToken token = default) => map.RefreshAsync(key, token).AsTask();

    public void Remove(string key) => RemoveAsync(key).GetAwaiter().GetResult();

    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await map.RemoveAsync(key, token).ConfigureAwait(false);
                return;
            }
            catch (RumSharedMapException e) when (Repeats(e, attempt)) { }
        }
    }

    public void Dispose() => map.Dispose();

    private static bool Repeats(RumSharedMapException failure, int attempt) =>
        failure.Error == RumSharedMapError.OutcomeUnknown && attempt < AttemptsMax;
}
