using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Rum.SharedMap.Connections;
using Rum.SharedMap.Wire;

namespace Rum;

/// <summary>
/// A map in remote memory that any number of processes read and write. Operations on one key are linearizable. It
/// connects on first use and after failures, and is thread-safe: keep one instance for each map.
/// </summary>
/// <remarks>
/// Operations throw <see cref="RumSharedMapException"/>, and <see cref="ArgumentException"/> for a key or value beyond
/// its limit. A write that is cancelled may still take effect.
/// </remarks>
public sealed partial class RumSharedMap : IDisposable
{
    /// <summary>The longest key, in bytes of UTF-8.</summary>
    public const int MaxKeyBytes = MapLimits.KeyBytesMax;

    /// <summary>The longest value, in bytes.</summary>
    public const int MaxValueBytes = MapLimits.ValueBytesMax;

    // Replacing unpaired surrogates would make different keys equal.
    private static readonly UTF8Encoding s_utf8 = new(false, throwOnInvalidBytes: true);

    private readonly MapClient _client;

    /// <summary>Uses a map, which exists from its first operation on.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public RumSharedMap(RumSharedMapOptions options)
        : this(options, blocks: false) { }

    /// <inheritdoc cref="MapClient(RumSharedMapOptions, bool)"/>
    internal RumSharedMap(RumSharedMapOptions options, bool blocks)
    {
        ArgumentNullException.ThrowIfNull(options);
        _client = new MapClient(options, blocks);
    }

    internal MapClient Client => _client;

    /// <summary>The entry of a key, or null. Extends a sliding expiry.</summary>
    public async ValueTask<RumMapEntry?> GetAsync(string key, CancellationToken cancellationToken = default)
    {
        MapReply reply = await _client
            .SendAsync(Request(MapOperation.Get, key), cancellationToken)
            .ConfigureAwait(false);
        if (reply.Status != MapStatus.Ok)
            return null;
        MemoryMarshal.TryGetArray(reply.Payload, out ArraySegment<byte> value);
        return new RumMapEntry(value.Array ?? [], reply.Version);
    }

    /// <summary>Extends a sliding expiry without fetching the value. False if the key is absent.</summary>
    public ValueTask<bool> RefreshAsync(string key, CancellationToken cancellationToken = default) =>
        SucceedsAsync(Request(MapOperation.Refresh, key), cancellationToken);

    /// <summary>Stores a value on all copies, and returns its version.</summary>
    public async ValueTask<long> SetAsync(
        string key,
        ReadOnlyMemory<byte> value,
        RumMapExpiry expiry = default,
        CancellationToken cancellationToken = default
    ) => (await _client.SendAsync(SetRequest(key, value, expiry), cancellationToken).ConfigureAwait(false)).Version;

    /// <summary>
    /// Stores a value if the key has <paramref name="expectedVersion"/>, where 0 means that it is absent. Returns the
    /// new version, or null if nothing has changed.
    /// </summary>
    public async ValueTask<long?> CompareAndSwapAsync(
        string key,
        long expectedVersion,
        ReadOnlyMemory<byte> value,
        RumMapExpiry expiry = default,
        CancellationToken cancellationToken = default
    )
    {
        MapRequest request = If(SetRequest(key, value, expiry), expectedVersion);
        return await SucceedsAsync(request, cancellationToken).ConfigureAwait(false) ? request.Version : null;
    }

    /// <summary>
    /// Atomically adds to a 64-bit integer that is stored as decimal text, and returns the sum. An absent key counts as
    /// 0 and gets <paramref name="expiry"/>; an existing one keeps its expiry.
    /// </summary>
    /// <exception cref="InvalidOperationException">The value is not such an integer, or the sum overflows.</exception>
    public async ValueTask<long> IncrementAsync(
        string key,
        long delta = 1,
        RumMapExpiry expiry = default,
        CancellationToken cancellationToken = default
    )
    {
        byte[] addend = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(addend, delta);
        MapRequest request = SetRequest(key, addend, expiry) with { Operation = MapOperation.Increment };
        MapReply reply = await _client.SendAsync(request, cancellationToken).ConfigureAwait(false);
        return reply.Status == MapStatus.Ok
            ? long.Parse(reply.Payload.Span, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException(
                $"The key was not incremented, because {reply.Reason}. Set or remove it."
            );
    }

    /// <summary>Removes a key. False if it was absent.</summary>
    public ValueTask<bool> RemoveAsync(string key, CancellationToken cancellationToken = default) =>
        SucceedsAsync(Request(MapOperation.Remove, key), cancellationToken);

    /// <summary>Removes a key if it has <paramref name="expectedVersion"/>. False if nothing has changed.</summary>
    public ValueTask<bool> CompareAndRemoveAsync(
        string key,
        long expectedVersion,
        CancellationToken cancellationToken = default
    ) => SucceedsAsync(If(Request(MapOperation.Remove, key), expectedVersion), cancellationToken);

    /// <summary>Removes all entries, not atomically, and frees the map's segments.</summary>
    public Task DeleteAsync(CancellationToken cancellationToken = default) =>
        Task.WhenAll(
            from partition in Enumerable.Range(0, MapLimits.Partitions)
            let request = new MapRequest(MapOperation.DeletePartition, default) { Expected = partition }
            select _client.SendAsync(request, cancellationToken).AsTask()
        );

    /// <summary>Closes the connection. The map and its entries stay.</summary>
    public void Dispose() => _client.Dispose();

    internal static MapRequest If(MapRequest request, long expectedVersion) =>
        request with
        {
            Flags = MapFlags.Conditional,
            Expected = expectedVersion,
        };

    internal static MapRequest Request(MapOperation operation, string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        byte[] bytes = s_utf8.GetBytes(key);
        return bytes.Length <= MaxKeyBytes
            ? new MapRequest(operation, bytes)
            : throw new ArgumentException(
                $"The key has {bytes.Length} bytes; the limit is {MaxKeyBytes}.",
                nameof(key)
            );
    }

    internal static MapRequest SetRequest(string key, ReadOnlyMemory<byte> value, RumMapExpiry expiry)
    {
        if (value.Length > MaxValueBytes)
            throw new ArgumentException(
                $"The value has {value.Length} bytes; the limit is {MaxValueBytes}.",
                nameof(value)
            );
        if (expiry.Lifetime <= TimeSpan.Zero || expiry.Sliding <= TimeSpan.Zero)
            throw new ArgumentOutOfRangeException(nameof(expiry), expiry, "An expiry must be in the future.");
        return Request(MapOperation.Set, key) with
        {
            Value = value,
            Version = Random.Shared.NextInt64(1, long.MaxValue),
            LifetimeMs = (long)Math.Ceiling(expiry.Lifetime?.TotalMilliseconds ?? 0),
            SlidingMs = (long)Math.Ceiling(expiry.Sliding?.TotalMilliseconds ?? 0),
        };
    }

    private async ValueTask<bool> SucceedsAsync(MapRequest request, CancellationToken cancellation) =>
        (await _client.SendAsync(request, cancellation).ConfigureAwait(false)).Status == MapStatus.Ok;
}
