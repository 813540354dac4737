using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Rum;
using Rum.KeyValue;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds stores in the grid to a host.</summary>
public static class RumKeyValueServiceCollectionExtensions
{
    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> whose entries live in RUM's silos, on the client that
    /// <c>AddRumClient</c> added before. It is opened as the host starts; one process at a time has the cache of a
    /// name. After a restart of the silos it is opened again, and is empty if they have lost it.
    /// </summary>
    public static IServiceCollection AddRumDistributedCache(
        this IServiceCollection services,
        Action<RumKeyValueStoreOptions>? configure = null
    )
    {
        var options = new RumKeyValueStoreOptions { Name = "cache" };
        configure?.Invoke(options);
        services.TryAddSingleton(provider => new CacheOpener(provider, options));
        services.AddHostedService(static provider => provider.GetRequiredService<CacheOpener>());
        services.TryAddSingleton<IDistributedCache>(static provider => new RumDistributedCache(
            provider.GetRequiredService<CacheOpener>().StoreAsync
        ));
        return services;
    }
}
