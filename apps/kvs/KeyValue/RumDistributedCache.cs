using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Microsoft.Extensions.Caching.Distributed;

namespace Rum;

/// <summary>
/// ASP.NET Core's cache on a <see cref="RumKeyValueStore"/>, for sessions, output and whatever takes an
/// <see cref="IDistributedCache"/>. In front of each value stand its two times, so that a use can put off its end.
/// </summary>
public sealed class RumDistributedCache : IDistributedCache
{
    private const int Header = 16;
    private const byte NotUtf8 = 0xFF;

    // A century; the engine adds it to the time of day.
    private const long LeftMsMax = 100L * 365 * 24 * 3600 * 1000;

    private readonly Func<CancellationToken, ValueTask<RumKeyValueStore>> _store;

    /// <summary>Asks for the store at each call.</summary>
    public RumDistributedCache(Func<RumKeyValueStore> store)
        : this(_ => new ValueTask<RumKeyValueStore>(store())) => ArgumentNullException.ThrowIfNull(store);

    internal RumDistributedCache(Func<CancellationToken, ValueTask<RumKeyValueStore>> store) => _store = store;

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    public byte[]? Get(string key) => GetAsync(key).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => CallAsync(key, ReadAsync, token);

    /// <inheritdoc/>
    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public async Task SetAsync(
        string key,
        byte[] value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default
    )
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        // 0 stands for none, so nothing is rounded down to it.
        long end = options.AbsoluteExpiration is { } at ? Math.Max(1, at.ToUnixTimeMilliseconds()) : 0;
        if (options.AbsoluteExpirationRelativeToNow is { } after)
            end = Math.Min(end == 0 ? long.MaxValue : end, NowMs + Milliseconds(after));
        byte[] stored = new byte[Header + value.Length];
        BinaryPrimitives.WriteInt64LittleEndian(stored, end);
        BinaryPrimitives.WriteInt64LittleEndian(stored.AsSpan(8), Milliseconds(options.SlidingExpiration ?? default));
        value.CopyTo(stored.AsSpan(Header));
        await CallAsync(key, WriteAsync, token).ConfigureAwait(false);

        async ValueTask<bool> WriteAsync(RumKeyValueStore store, byte[] name)
        {
            await store.SetAsync(name, stored, Left(stored)).ConfigureAwait(false);
            return true;
        }
    }

    /// <inheritdoc/>
    public void Refresh(string key) => RefreshAsync(key).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public Task RefreshAsync(string key, CancellationToken token = default) => GetAsync(key, token);

    /// <inheritdoc/>
    public void Remove(string key) => RemoveAsync(key).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public Task RemoveAsync(string key, CancellationToken token = default) =>
        CallAsync(key, static (store, name) => store.DeleteAsync(name), token);

    private static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    // UTF-8 would make one key of all that differ only in lone surrogates.
    private static byte[] NameOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        byte[] name = new byte[Encoding.UTF8.GetByteCount(key)];
        return Utf8.FromUtf16(key, name, out _, out _, replaceInvalidSequences: false) == OperationStatus.Done
            ? name
            : [NotUtf8, .. MemoryMarshal.AsBytes(key.AsSpan())];
    }

    // Until its end, or for as long as it may lie unused, whichever is sooner; null: for ever.
    private static TimeSpan? Left(ReadOnlySpan<byte> stored)
    {
        long end = BinaryPrimitives.ReadInt64LittleEndian(stored),
            sliding = BinaryPrimitives.ReadInt64LittleEndian(stored[8..]);
        long left = end == 0 ? long.MaxValue : Math.Max(1, end - NowMs);
        if (sliding > 0)
            left = Math.Min(left, sliding);
        return left > LeftMsMax ? null : TimeSpan.FromMilliseconds(left);
    }

    private static async ValueTask<byte[]?> ReadAsync(RumKeyValueStore store, byte[] name)
    {
        if (await store.GetAsync(name).ConfigureAwait(false) is not { } stored)
            return null;
        if (BinaryPrimitives.ReadInt64LittleEndian(stored) is not 0 and var end && end <= NowMs)
            return null;
        // An entry that has replaced it meanwhile keeps its own expiry.
        if (BinaryPrimitives.ReadInt64LittleEndian(stored.AsSpan(8)) > 0 && Left(stored) is { } left)
            await store.ExpireIfAsync(name, stored, left).ConfigureAwait(false);
        return stored[Header..];
    }

    private async Task<T> CallAsync<T>(
        string key,
        Func<RumKeyValueStore, byte[], ValueTask<T>> call,
        CancellationToken token
    )
    {
        byte[] name = NameOf(key);
        token.ThrowIfCancellationRequested();
        RumKeyValueStore store = await _store(token).ConfigureAwait(false);
        try
        {
            return await call(store, name).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // It was lost while this call waited for the silos.
            return await call(await _store(token).ConfigureAwait(false), name).ConfigureAwait(false);
        }
    }
}
