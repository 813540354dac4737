using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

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
