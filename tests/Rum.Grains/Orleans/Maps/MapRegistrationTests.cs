using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Rum.Grains.Tests.Maps;

[Collection(MapCluster.Collection)]
public sealed class MapRegistrationTests(MapCluster cluster)
{
    [Fact]
    public async Task Each_key_has_its_own_map_or_cache()
    {
        IServiceCollection services = new ServiceCollection().AddLogging();
        foreach (string key in (string[])["one", "two", "two"])
            services.AddKeyedRumSharedMap(key, Configure).AddKeyedRumSharedCache(key, Configure);
        services.AddHealthChecks().AddRumSharedMap(timeout: Eventually.Patience);
        await using ServiceProvider provider = services.BuildServiceProvider();
        await provider.GetRequiredKeyedService<RumSharedMap>("one").SetAsync("key", new byte[1]);
        await provider.GetRequiredKeyedService<IDistributedCache>("two").SetAsync("key", [1]);
        foreach ((string name, int count) in new[] { ("one", 1), ("two", 0), ("cache-one", 0), ("cache-two", 1) })
        {
            using RumSharedMap map = cluster.Open(name, "keyed");
            Assert.Equal(count, await map.CountAsync());
        }
        HealthReport health = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, health.Status);

        void Configure(RumSharedMapOptions options) => cluster.Configure(options, "keyed");
    }

    [Fact]
    public async Task Two_registrations_with_different_options_are_refused()
    {
        await RefusesAsync(static it => it.AddRumSharedMap().AddRumSharedMap(Other), "AddKeyedRumSharedMap");
        await RefusesAsync(static it => it.AddRumSharedCache(Other).AddRumSharedCache(), "AddKeyedRumSharedCache");
        await RefusesAsync(static it => it.AddKeyedRumSharedMap(1).AddKeyedRumSharedMap("1", Other), "twice for '1'");

        static void Other(RumSharedMapOptions options) => options.Name = "other";

        static async Task RefusesAsync(Func<IServiceCollection, IServiceCollection> add, string advice)
        {
            using ServiceProvider provider = add(new ServiceCollection()).BuildServiceProvider();
            var start = provider.GetRequiredService<IAsyncStartupValidator>();
            var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() => start.ValidateAsync());
            Assert.Contains(advice, refusal.Message);
        }
    }
}
