using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Rum.FastPath.Keys;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Tests.Maps;

/// <summary>Maps on silos without keys, or without Orleans.</summary>
public sealed class MapSetupTests(OrleansSilo silo)
{
    private RumSharedMapOptions Options =>
        new() { Endpoints = MapCluster.EndpointOf(silo.Processes.Cluster, 0), Timeout = Eventually.Patience };

    [Fact]
    public async Task A_silo_without_keys_serves_only_clients_without_one()
    {
        using var map = new RumSharedMap(Options);
        long version = await map.SetAsync("key", new byte[1]);
        Assert.Equal(version, (await map.GetAsync("key"))?.Version);
        await map.DeleteAsync();

        using var directory = new TemporaryDirectory();
        RumSharedMapOptions keyed = Options;
        ClusterKeys.Create(keyed.KeyFile = directory.File("key"));
        Assert.Contains("runs without keys", await FailureAsync(keyed, RumSharedMapError.Forbidden));
    }

    [Fact]
    public async Task A_segment_that_is_not_a_map_is_refused_and_stays_as_it_was()
    {
        string name = $"map/default/{KeyHash.Of("key"u8) >> KeyHash.BucketBits}";
        await using RumClient rum = await silo.ConnectAsync();
        await using (RumSegment other = await rum.AllocateAsync(1 << 20, RumAllocation.Named(name)))
            other.Write(0, 42L);
        Assert.Contains("holds something else", await FailureAsync(Options, RumSharedMapError.Incompatible));
        await using (RumSegment other = await rum.OpenAsync(name))
            Assert.Equal(42L, other.Read<long>(0));
        Assert.True(await rum.DeleteAsync(name));
    }

    [Fact]
    public async Task The_cache_gives_up_on_an_unavailable_partition_at_its_own_timeout()
    {
        string name = $"map/cache/{KeyHash.Of("key"u8) >> KeyHash.BucketBits}";
        await using RumClient rum = await silo.ConnectAsync();
        await using ServiceProvider services = new ServiceCollection()
            .AddRumSharedCache(options => (options.Endpoints, options.ConnectTimeout) = (Options.Endpoints, null))
            .BuildServiceProvider();
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();
        // The silo cannot open the partition while this session has it.
        await using (await rum.AllocateAsync(1 << 20, RumAllocation.Named(name)))
        {
            Task set = cache.SetAsync("key", [1]);
            Assert.Contains(
                "unavailable for 5 s",
                Assert.Throws<RumSharedMapException>(() => cache.Get("key")).Message
            );
            await Assert.ThrowsAsync<RumSharedMapException>(() => set);
        }
        using var map = new RumSharedMap(new() { Name = "cache", Endpoints = Options.Endpoints });
        await map.DeleteAsync();
    }

    [Fact]
    [Trait("plane", "static")]
    public async Task On_the_static_plane_the_error_names_the_next_step()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        var options = new RumSharedMapOptions
        {
            Endpoints = MapCluster.EndpointOf(cluster, 0),
            Timeout = TimeSpan.FromMilliseconds(300),
        };
        await Eventually.Async(
            async () =>
                (await FailureAsync(options, RumSharedMapError.Unavailable)).Contains("rum cluster plane orleans"),
            "the error names the plane"
        );
    }

    [Fact]
    public async Task Given_the_port_of_a_silo_the_error_names_that_of_its_map()
    {
        RumSharedMapOptions options = Options;
        (options.Endpoints, options.ConnectTimeout) = ($"{silo.Processes.Cluster.Address(0)}", TimeSpan.Zero);
        Assert.EndsWith(Options.Endpoints.Split(':')[1], await FailureAsync(options, RumSharedMapError.Unavailable));
    }

    [Fact]
    public async Task While_no_silo_answers_the_cache_fails_at_once_and_then_recovers()
    {
        using var cluster = new TestCluster(1, "--plane", "orleans");
        IServiceCollection services = new ServiceCollection().AddLogging();
        services
            .AddRumSharedCache(options =>
                (options.Endpoints, options.Timeout) = (MapCluster.EndpointOf(cluster, 0), TimeSpan.FromDays(1))
            )
            .AddHybridCache();
        await using ServiceProvider provider = services.BuildServiceProvider();
        ValueTask<int> computing = provider
            .GetRequiredService<HybridCache>()
            .GetOrCreateAsync("key", static _ => ValueTask.FromResult(7));
        Assert.Equal(7, await computing.AsTask().WaitAsync(Eventually.Patience));
        IDistributedCache cache = provider.GetRequiredService<IDistributedCache>();
        Task<byte[]?> later = cache.GetAsync("other");
        Assert.True(later.IsFaulted);
        Assert.Equal(
            RumSharedMapError.Unavailable,
            (await Assert.ThrowsAsync<RumSharedMapException>(() => later)).Error
        );
        Assert.Throws<RumSharedMapException>(() => cache.Get("other"));

        await cluster.StartAllAsync();
        await Eventually.Async(
            async () =>
                await Record.ExceptionAsync(() => cache.GetAsync("other")) is null
                && Record.Exception(() => cache.Get("other")) is null,
            "the cache answers"
        );
    }

    internal static async Task<string> FailureAsync(RumSharedMapOptions options, RumSharedMapError error)
    {
        using var map = new RumSharedMap(options);
        RumSharedMapException failure = await Assert.ThrowsAsync<RumSharedMapException>(() =>
            map.SetAsync("key", new byte[1]).AsTask()
        );
        Assert.True(failure.Error == error, $"{failure.Error}: {failure.Message}");
        return failure.Message;
    }
}
