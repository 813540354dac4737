using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Rum;
using Rum.Core.Serialization;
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
        services.AllowRumExceptions();
        services.TryAddSingleton(static provider => new RumSharedMap(OptionsOf(provider, Options.Options.DefaultName)));
        return services;
    }

    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> that all instances of an application share. It is also an
    /// <see cref="IBufferDistributedCache"/>. By default its map is named "cache", discards lost data, and fails
    /// within 5 seconds. It evicts the least used entries at its size limit, at its quota and in a full cluster.
    /// </summary>
    public static IServiceCollection AddRumSharedCache(
        this IServiceCollection services,
        Action<RumSharedMapOptions>? configure = null
    )
    {
        services
            .AddOptions<RumSharedMapOptions>(CacheOptions)
            .Configure(static options =>
            {
                (options.Name, options.DiscardLostData) = ("cache", true);
                (options.Timeout, options.ConnectTimeout) = (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(1));
            })
            .Configure(options => configure?.Invoke(options));
        services.AddSingleton<IBufferDistributedCache>(static provider => new SharedCache(
            OptionsOf(provider, CacheOptions)
        ));
        services.AllowRumExceptions();
        return services.AddSingleton<IDistributedCache>(static provider =>
            provider.GetRequiredService<IBufferDistributedCache>()
        );
    }

    private static RumSharedMapOptions OptionsOf(IServiceProvider provider, string optionsName) =>
        provider.GetRequiredService<IOptionsMonitor<RumSharedMapOptions>>().Get(optionsName);

    internal static void AllowRumExceptions(this IServiceCollection services)
    {
        if (GrainExceptions.Setup() is var (service, allow))
            services.AddSingleton(service, new ConfigureOptions<object>(allow));
    }
}
