using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Rum.SharedMap.Caching;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class SharedCacheTests(MapCluster cluster)
{
    [Fact]
    public async Task Instances_share_entries_and_their_expiry()
    {
        await using ServiceProvider first = Instance(0),
            second = Instance(1);
        IDistributedCache one = first.GetRequiredService<IDistributedCache>();
        var other = Assert.IsAssignableFrom<IBufferDistributedCache>(second.GetRequiredService<IDistributedCache>());
        one.SetString("text", "hello");
        Assert.Equal("hello", other.GetString("text"));
        other.Set("text", new ReadOnlySequence<byte>([1, 2]), new() { SlidingExpiration = TimeSpan.FromHours(1) });
        one.Refresh("text");
        var buffer = new ArrayBufferWriter<byte>();
        Assert.True(other.TryGet("text", buffer));
        Assert.Equal([1, 2], buffer.WrittenSpan.ToArray());
        one.Remove("text");
        Assert.False(await other.TryGetAsync("text", buffer));

        await one.SetAsync("brief", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMilliseconds(50) });
        await Eventually.Async(async () => await other.GetAsync("brief") is null, "the entry expires");
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            one.SetAsync("past", [1], new() { AbsoluteExpiration = DateTimeOffset.UnixEpoch })
        );
    }

    [Fact]
    public async Task The_earlier_of_two_expiries_holds_and_a_refused_value_removes_the_old_one()
    {
        await using ServiceProvider instance = Instance(0);
        IDistributedCache cache = instance.GetRequiredService<IDistributedCache>();
        using RumSharedMap map = cluster.Open("cache");
        foreach ((int absolute, int relative) in new[] { (1, 5), (5, 1) })
        {
            DateTimeOffset now = DateTimeOffset.UtcNow;
            DistributedCacheEntryOptions both = new DistributedCacheEntryOptions()
                .SetAbsoluteExpiration(now.AddHours(absolute))
                .SetAbsoluteExpiration(TimeSpan.FromHours(relative));
            await cache.SetAsync("both", [1], both);
            long deadlineMs = (await map.PeekAsync("both", default))!.Terms.DeadlineMs;
            Assert.Equal(1, (DateTimeOffset.FromUnixTimeMilliseconds(deadlineMs) - now).TotalHours, tolerance: 0.1);
        }
        await Assert.ThrowsAsync<ArgumentException>(() =>
            cache.SetAsync("both", new byte[RumSharedMap.MaxValueBytes + 1])
        );
        Assert.Null(await cache.GetAsync("both"));
    }

    [Fact]
    public async Task Any_string_is_a_key()
    {
        await using ServiceProvider instance = Instance(0);
        IDistributedCache cache = instance.GetRequiredService<IDistributedCache>();
        string[] keys = ["", "\0", "\ud800", "\ud801", new('é', 513), new('é', 100_000), CacheKey.Of("\ud800")];
        foreach ((int index, string key) in keys.Index())
            await cache.SetStringAsync(key, $"{index}");
        foreach ((int index, string key) in keys.Index())
        {
            await cache.RefreshAsync(key);
            Assert.Equal($"{index}", await cache.GetStringAsync(key));
            await cache.RemoveAsync(key);
            Assert.Null(await cache.GetAsync(key));
        }
    }

    [Fact]
    public async Task HybridCache_finds_what_another_instance_has_computed()
    {
        await using ServiceProvider first = Instance(0),
            second = Instance(1);
        await first.GetRequiredService<HybridCache>().SetAsync("answer", "first");
        Assert.Equal(
            "first",
            await second
                .GetRequiredService<HybridCache>()
                .GetOrCreateAsync("answer", static _ => ValueTask.FromResult("second"))
        );
    }

    [Fact]
    public async Task Synchronous_calls_need_no_thread_pool()
    {
        // A process whose pool has no free thread.
        using var child = new Client.Tests.Child(
            new Dictionary<string, string> { ["RUM_KEY_FILE"] = cluster.Key("web") },
            "starved-cache",
            cluster.Endpoints
        );
        Assert.True(await child.ExitAsync() == 0, child.Said);
    }

    private ServiceProvider Instance(int silo)
    {
        IServiceCollection services = new ServiceCollection().AddLogging();
        services.AddRumSharedCache(options => cluster.Configure(options, silo: silo)).AddHybridCache();
        return services.BuildServiceProvider();
    }
}
