using System.Buffers;
using System.Diagnostics;
using System.Text.Json;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace Rum.Map.Bench;

/// <summary>
/// The hit rates of two full caches with the same memory and the same requests. A miss stores the value. Each phase
/// has new keys with larger values, ten times the memory in all, and picks them by Zipf's law.
/// </summary>
internal static class EvictionBench
{
    private const int LimitBytes = 32 << 20,
        RequestsMax = 600_000,
        ValueBytesMin = 100,
        ValueBytesMax = 100_000;
    private const double Skew = 0.99;

    private static readonly int[] s_phases = [ValueBytesMin, 300, 1000, 3000, 10_000, 30_000, ValueBytesMax];
    private static readonly DistributedCacheEntryOptions s_expiry = new()
    {
        AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1),
    };

    /// <summary>Throws if a write fails, a value is wrong, or RUM's cache exceeds its limit.</summary>
    public static async Task RunAsync(string endpoint, string redis)
    {
        await LimitAsync(redis);
        using var map = new RumSharedMap(new() { Name = "cache", Endpoints = endpoint });
        await map.CountAsync();
        await using ServiceProvider services = new ServiceCollection()
            .AddRumSharedCache(options => (options.Endpoints, options.SizeLimit) = (endpoint, LimitBytes))
            .BuildServiceProvider();
        using var redisCache = new RedisCache(new RedisCacheOptions { Configuration = redis });
        var random = new Random(1);
        byte[] data = new byte[2 * ValueBytesMax];
        random.NextBytes(data);
        (double ours, double theirs, long written, long size) = (0, 0, 0, 0);
        foreach (int phase in s_phases)
        {
            int[] keys = Draw(10 * LimitBytes / phase, random);
            // A figure gets its ratio only if its reference comes first.
            theirs += (await PlayAsync("redis.hits", redisCache, phase, keys, data)).Percent;
            (double percent, long bytes) = await PlayAsync(
                "hits",
                services.GetRequiredService<IBufferDistributedCache>(),
                phase,
                keys,
                data
            );
            (ours, written, size) = (ours + percent, written + bytes, Math.Max(size, await map.GetSizeAsync()));
        }
        if (size > LimitBytes)
            throw new InvalidDataException($"the cache took {size} bytes, which exceeds its limit");
        Print(new { name = "eviction.redis.hits.mean", percent = theirs / s_phases.Length });
        Print(new { name = "eviction.hits.mean", percent = ours / s_phases.Length });
        Print(new { name = "eviction.size", mib = size / 1048576.0 });
        Print(new { name = "eviction.written", mib = written / 1048576.0 });
    }

    // Redis counts its own memory too, so it gets that in addition.
    private static async Task LimitAsync(string redis)
    {
        await using ConnectionMultiplexer connection = await ConnectionMultiplexer.ConnectAsync(
            $"{redis},allowAdmin=true"
        );
        IServer server = connection.GetServers()[0];
        long empty = (long)(await server.MemoryStatsAsync()).ToDictionary()["total.allocated"];
        await server.ConfigSetAsync("maxmemory", empty + LimitBytes);
        await server.ConfigSetAsync("maxmemory-policy", "allkeys-lru");
    }

    private static int[] Draw(int keys, Random random)
    {
        double sum = 0;
        double[] cumulative = [.. Enumerable.Range(1, keys).Select(rank => sum += Math.Pow(rank, -Skew))];
        return
        [
            .. Enumerable
                .Range(0, Math.Min(keys * 3 / 2, RequestsMax))
                .Select(_ => Array.BinarySearch(cumulative, random.NextDouble() * sum))
                .Select(static found => found < 0 ? ~found : found),
        ];
    }

    private static async Task<(double Percent, long Written)> PlayAsync(
        string name,
        IBufferDistributedCache cache,
        int phase,
        int[] keys,
        byte[] data
    )
    {
        (long hits, long written, long start) = (0, 0, Stopwatch.GetTimestamp());
        // Redis counts the values in flight against its memory.
        var callers = new ParallelOptions { MaxDegreeOfParallelism = Math.Min(64, 400_000 / phase) };
        await Parallel.ForEachAsync(keys, callers, async (key, token) =>
        {
            // From a half to one and a half times the phase's size.
            int length = Math.Clamp((phase / 2) + (int)(key * 7919L % phase), ValueBytesMin, ValueBytesMax);
            Memory<byte> value = data.AsMemory(key % ValueBytesMax, length);
            if (await cache.GetAsync($"{phase}-{key}", token) is { } found)
            {
                if (!value.Span.SequenceEqual(found))
                    throw new InvalidDataException($"key {phase}-{key} has a wrong value");
                Interlocked.Increment(ref hits);
                return;
            }
            await cache.SetAsync($"{phase}-{key}", new ReadOnlySequence<byte>(value), s_expiry, token);
            Interlocked.Add(ref written, length);
        });
        double percent = 100.0 * hits / keys.Length;
        Print(
            new
            {
                name = $"eviction.{name}.{phase}",
                percent,
                ops_per_s = keys.Length / Stopwatch.GetElapsedTime(start).TotalSeconds,
            }
        );
        return (percent, written);
    }

    private static void Print(object figure) => Console.WriteLine(JsonSerializer.Serialize(figure));
}
