using System.Buffers.Binary;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Caching;

/// <summary>
/// One entry in each partition of a cache, whose time stands for every absent mark of that partition. All exist before
/// the first mark, and they are pending until then. So a floor that is missing beside one in force was lost with its
/// partition, and begins again at the present time. Any thread.
/// </summary>
internal sealed class TagFloors(RumSharedMap map, CacheWriter writer)
{
    private const long Pending = -1,
        Never = 0;

    // A stored format: for each partition, the first of these keys that it holds.
    private static readonly string[] s_keys =
    [
        .. from partition in Enumerable.Range(0, MapLimits.Partitions)
        select Enumerable
            .Range(0, int.MaxValue)
            .Select(static number => $"{CacheKey.ReservedPrefix}tag-floor-{number}")
            .First(key => PartitionOf(key) == partition),
    ];

    private static long NowTicks => DateTime.UtcNow.Ticks;

    /// <summary>The floor of a mark in the form of a mark, or null for never.</summary>
    public async Task<byte[]?> ReadAsync(string mark, CancellationToken token)
    {
        string key = s_keys[PartitionOf(mark)];
        RumMapEntry? floor = await map.GetAsync(key, token).ConfigureAwait(false);
        if (floor is null && (await map.GetManyAsync(s_keys, token).ConfigureAwait(false)).Any(IsInForce))
            return Encode(await RaiseAsync(key, Never, token).ConfigureAwait(false));
        return TimeOf(floor) > Never ? floor?.Value : null;
    }

    /// <summary>Must precede the write of a mark.</summary>
    public async Task PrepareAsync(string mark, CancellationToken token)
    {
        if (IsInForce(await map.GetAsync(s_keys[PartitionOf(mark)], token).ConfigureAwait(false)))
            return;
        if (!(await map.GetManyAsync(s_keys, token).ConfigureAwait(false)).Any(IsInForce))
            await Task.WhenAll(s_keys.Select(key => SwapAsync(key, 0, Pending, token))).ConfigureAwait(false);
        await Task.WhenAll(s_keys.Select(key => RaiseAsync(key, Never, token))).ConfigureAwait(false);
    }

    /// <summary>Raises the floors to the times of their marks. A full map accepts these overwrites.</summary>
    public Task CoverAsync(IEnumerable<StoredEntry> marks, CancellationToken token) =>
        Task.WhenAll(
            from mark in marks
            group TimeOf(mark.Entry) by PartitionOf(mark.Key) into times
            select RaiseAsync(s_keys[times.Key], times.Max(), token)
        );

    private static int PartitionOf(string key) => KeyHash.PartitionOf(RumSharedMap.Request(MapOperation.Get, key));

    private static bool IsInForce(RumMapEntry? floor) => TimeOf(floor) >= Never;

    private static long TimeOf(RumMapEntry? entry) =>
        BinaryPrimitives.TryReadInt64LittleEndian(entry?.Value, out long ticks) ? ticks : Pending;

    private static byte[] Encode(long ticks)
    {
        byte[] value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, ticks);
        return value;
    }

    // Returns the floor's time.
    private async Task<long> RaiseAsync(string key, long ticks, CancellationToken token)
    {
        while (true)
        {
            RumMapEntry? floor = await map.GetAsync(key, token).ConfigureAwait(false);
            if (floor is not null && TimeOf(floor) >= ticks)
                return TimeOf(floor);
            await SwapAsync(key, floor?.Version ?? 0, floor is null ? NowTicks : ticks, token).ConfigureAwait(false);
        }
    }

    // A conflict changes nothing.
    private Task SwapAsync(string key, long version, long ticks, CancellationToken token) =>
        writer.WriteAsync(
            map.Client,
            RumSharedMap.If(RumSharedMap.SetRequest(key, Encode(ticks), default), version),
            token
        );
}
