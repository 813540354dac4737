using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class MapPressureTests(MapCluster cluster)
{
    [Fact]
    public async Task At_its_quota_a_cache_moves_memory_to_the_partition_that_needs_it()
    {
        await cluster.OperateAsync("tenant", "quota", "tight", "--memory", "6M");
        await using ServiceProvider services = new ServiceCollection()
            .AddRumSharedCache(options => cluster.Configure(options, "tight"))
            .BuildServiceProvider();
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();
        using RumSharedMap map = cluster.Open("cache", "tight");
        long version = await map.SetAsync("durable", new byte[5000]);
        await Parallel.ForAsync(0, 400, async (key, token) => await cache.SetAsync($"{key}", new byte[12_000], token));
        await cache.SetAsync("large", new byte[600_000]);
        Assert.Equal(600_000, (await cache.GetAsync("large"))?.Length);

        RumSharedMapException refusal = await Assert.ThrowsAsync<RumSharedMapException>(() =>
            cache.SetAsync("large", new byte[4 << 20])
        );
        Assert.Equal(RumSharedMapError.OutOfMemory, refusal.Error);
        Assert.Null(await cache.GetAsync("large"));
        Assert.Equal(version, (await map.GetAsync("durable"))?.Version);
        Assert.InRange(await map.CountAsync(), 100, 256);
        await map.DeleteAsync();
    }

    [Fact]
    public async Task A_cache_that_nobody_uses_shrinks_to_a_lowered_quota()
    {
        await cluster.OperateAsync("tenant", "quota", "tight", "--memory", "64M");
        await using ServiceProvider services = new ServiceCollection()
            .AddRumSharedCache(options => cluster.Configure(options, "tight"))
            .BuildServiceProvider();
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();
        using RumSharedMap map = cluster.Open("cache", "tight");
        long version = await map.SetAsync("durable", new byte[5000]);
        await Parallel.ForAsync(0, 1000, async (key, token) => await cache.SetAsync($"{key}", new byte[12_000], token));
        Assert.InRange(await map.GetSizeAsync(), 12_000_000, long.MaxValue);

        await cluster.OperateAsync("tenant", "quota", "tight", "--memory", "6M");
        await Eventually.Async(async () => await map.GetSizeAsync() <= 6 << 20, "the cache fits into the quota");
        Assert.Equal(version, (await map.GetAsync("durable"))?.Version);
        Assert.InRange(await map.CountAsync(), 30, 512);
        await map.DeleteAsync();
    }

    [Fact]
    public async Task A_cache_without_a_size_limit_gets_one()
    {
        // A tenant of its own, because the size includes what other tests have left in a cache.
        await using ServiceProvider services = new ServiceCollection()
            .AddRumSharedCache(options => cluster.Configure(options, "unlimited"))
            .BuildServiceProvider();
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();
        using RumSharedMap map = cluster.Open("cache", "unlimited");
        // One partition gets them all, and has a sixteenth of 256 MiB.
        IEnumerable<string> keys = Enumerable.Range(0, int.MaxValue).Select(static it => $"{it}");
        foreach (
            string key in keys.Where(static it => KeyHash.PartitionOf(RumSharedMap.Request(MapOperation.Get, it)) == 0)
                .Take(24)
        )
            await cache.SetAsync(key, new byte[1 << 20]);
        Assert.InRange(await map.GetSizeAsync(), 8 << 20, 20 << 20);
        await map.DeleteAsync();
    }

    [Fact]
    public async Task A_map_refuses_to_grow_beyond_its_size_limit()
    {
        var options = new RumSharedMapOptions { Name = "bounded", SizeLimit = 1000 };
        cluster.Configure(options);
        Assert.Throws<ArgumentException>(() => new RumSharedMap(options));
        options.SizeLimit = 2 << 20;
        using var map = new RumSharedMap(options);
        long version = await map.SetAsync("key", new byte[50_000]);
        RumSharedMapException refusal = await Assert.ThrowsAsync<RumSharedMapException>(() =>
            map.SetAsync("key", new byte[200_000]).AsTask()
        );
        Assert.Contains("allows 128 KiB", refusal.Message);
        Assert.Equal(version, (await map.GetAsync("key"))?.Version);
    }
}
