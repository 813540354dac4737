using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class TagInvalidationTests(MapCluster cluster)
{
    private const int Prices = 20;

    private readonly string _map = $"tags-{Guid.NewGuid():N}";

    [Theory]
    [InlineData("full of entries")]
    [InlineData("full of marks")]
    [InlineData("half lost")]
    public async Task An_invalidated_entry_stays_invalid(string trouble)
    {
        await using ServiceProvider first = Instance();
        var hybrid = first.GetRequiredService<HybridCache>();
        var cache = first.GetRequiredService<IDistributedCache>();
        byte[]?[] stored = new byte[Prices][];
        await EachAsync(Prices, async i =>
        {
            await hybrid.SetAsync($"price/{i}", "old", tags: [$"product/{i}"]);
            stored[i] = await cache.GetAsync($"price/{i}");
            await hybrid.RemoveByTagAsync($"product/{i}");
        });
        using RumSharedMap map = cluster.Open(_map);
        await (
            trouble switch
            {
                "full of entries" => EachAsync(6000, i => cache.SetAsync($"page/{i / 2}", new byte[500])),
                "full of marks" => EachAsync(3000, i => hybrid.RemoveByTagAsync($"{i}".PadRight(500)).AsTask()),
                _ => EachAsync(MapLimits.Partitions / 2, LoseAsync),
            }
        );
        // As if the prices had been popular enough to stay.
        await EachAsync(Prices, i => cache.SetAsync($"price/{i}", stored[i]!));

        await using ServiceProvider second = Instance();
        hybrid = second.GetRequiredService<HybridCache>();
        await EachAsync(Prices, async i => Assert.Equal("new", await ReadAsync($"price/{i}", $"product/{i}")));
        await first.GetRequiredService<HybridCache>().SetAsync("later", "stored", tags: ["product/0"]);
        Assert.Equal("stored", await ReadAsync("later", "product/0"));
        await map.DeleteAsync();

        async Task LoseAsync(int partition) =>
            await map.Client.SendAsync(new(MapOperation.DeletePartition, default) { Expected = partition }, default);

        ValueTask<string> ReadAsync(string key, string tag) =>
            hybrid.GetOrCreateAsync(key, static _ => ValueTask.FromResult("new"), tags: [tag]);
    }

    [Fact]
    public async Task Other_tags_stay_valid_while_nothing_is_full_or_lost()
    {
        await using ServiceProvider first = Instance();
        var hybrid = first.GetRequiredService<HybridCache>();
        await hybrid.SetAsync("price", "stored", tags: ["kept"]);
        await EachAsync(100, i => hybrid.RemoveByTagAsync($"{i}").AsTask());
        await using ServiceProvider second = Instance();
        hybrid = second.GetRequiredService<HybridCache>();
        Assert.Equal(
            "stored",
            await hybrid.GetOrCreateAsync("price", static _ => ValueTask.FromResult("new"), tags: ["kept"])
        );
    }

    private static Task EachAsync(int count, Func<int, Task> work) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 32 }, (i, _) => new(work(i)));

    private ServiceProvider Instance()
    {
        IServiceCollection services = new ServiceCollection().AddLogging();
        services.AddRumSharedCache(options =>
        {
            cluster.Configure(options);
            (options.Name, options.SizeLimit) = (_map, 1 << 20);
        });
        services.AddHybridCache();
        return services.BuildServiceProvider();
    }
}
