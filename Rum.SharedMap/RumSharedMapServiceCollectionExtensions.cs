using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Rum;
using Rum.SharedMap.Caching;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds shared maps to a host.</summary>
public static class RumSharedMapServiceCollectionExtensions
{
    private const string CacheOptions = "Rum.SharedCache";

    /// <summary>Adds a <see cref="RumSharedMap"/>.</summary>
    public static IServiceCollection AddRumSharedMap(
        this IServiceCollection services,
        Action<RumSharedMapOptions>? configure = null
    )
    {
        services.AddOptions<RumSharedMapOptions>().Configure(options => configure?.Invoke(options));
        GrainExceptions.Allow(services);
        services.TryAddSingleton(static provider => new RumSharedMap(OptionsOf(provider, Options.Options.DefaultName)));
        return services;
    }

    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> that all instances of an application share. It is also an
    /// <see cref="IBufferDistributedCache"/>. By default its map is named "cache", discards lost data, and fails
    /// quickly while no silo answers.
    /// </summary>
    public static IServiceCollection AddRumSharedCache(
        this IServiceCollection services,
        Action<RumSharedMapOptions>? configure = null
    )
    {
        services
            .AddOptions<RumSharedMapOptions>(CacheOptions)
            .Configure(static options =>
                (options.Name, options.DiscardLostData, options.ConnectTimeout) = (
                    "cache",
                    true,
                    TimeSpan.FromSeconds(1)
                )
            )
            .Configure(options => configure?.Invoke(options));
        services.AddSingleton<IBufferDistributedCache>(static provider => new SharedCache(
            OptionsOf(provider, CacheOptions)
        ));
        GrainExceptions.Allow(services);
        return services.AddSingleton<IDistributedCache>(static provider =>
            provider.GetRequiredService<IBufferDistributedCache>()
        );
    }

    private static RumSharedMapOptions OptionsOf(IServiceProvider provider, string optionsName) =>
        provider.GetRequiredService<IOptionsMonitor<RumSharedMapOptions>>().Get(optionsName);
}
