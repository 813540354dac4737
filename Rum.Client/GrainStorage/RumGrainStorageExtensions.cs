using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Rum;

namespace Orleans.Hosting;

/// <summary>Stores the state of grains in RUM's shared map.</summary>
public static class RumGrainStorageExtensions
{
    /// <summary>Adds the provider for grains that name none.</summary>
    public static ISiloBuilder AddRumGrainStorageAsDefault(
        this ISiloBuilder builder,
        Action<RumGrainStorageOptions>? configure = null
    ) => builder.AddRumGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>
    /// Adds a named provider. A write with an outdated ETag throws <see cref="InconsistentStateException"/>. Services
    /// and providers can share a map, because its keys include the service id and the provider's name.
    /// </summary>
    public static ISiloBuilder AddRumGrainStorage(
        this ISiloBuilder builder,
        string name,
        Action<RumGrainStorageOptions>? configure = null
    )
    {
        builder.Services.AddOptions<RumGrainStorageOptions>(name).Configure(options => configure?.Invoke(options));
        builder.Services.AddTransient<
            IPostConfigureOptions<RumGrainStorageOptions>,
            DefaultStorageProviderSerializerOptionsConfigurator<RumGrainStorageOptions>
        >();
        builder.Services.AddGrainStorage(name, static (services, provider) =>
            new RumGrainStorage(
                provider,
                services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId,
                services.GetRequiredService<IOptionsMonitor<RumGrainStorageOptions>>().Get(provider),
                services.GetRequiredService<IActivatorProvider>()
            )
        );
        builder.Services.AllowRumExceptions();
        return builder;
    }
}
