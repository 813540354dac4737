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

    /// <summary>Adds a <see cref="RumSharedMap"/>. A second call with other options fails the host's start.</summary>
    public static IServiceCollection AddRumSharedMap(
        this IServiceCollection services,
        Action<RumSharedMapOptions>? configure = null
    ) => AddMap(services, null, configure);

    /// <summary>
    /// Adds a <see cref="RumSharedMap"/> under a key. The key's text is the name of its options, and by default that
    /// of the map.
    /// </summary>
    public static IServiceCollection AddKeyedRumSharedMap(
        this IServiceCollection services,
        object key,
        Action<RumSharedMapOptions>? configure = null
    ) => AddMap(services, key ?? throw new ArgumentNullException(nameof(key)), configure);

    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> that all instances of an application share. It is also an
    /// <see cref="IBufferDistributedCache"/>. By default its map is named "cache", discards lost data, and fails
    /// within 5 seconds. It evicts the least used entries at its size limit, at its quota and in a full cluster.
    /// A second call with other options fails the host's start.
    /// </summary>
    public static IServiceCollection AddRumSharedCache(
        this IServiceCollection services,
        Action<RumSharedMapOptions>? configure = null
    ) => AddCache(services, null, configure);

    /// <summary>As <see cref="AddRumSharedCache"/> under a key. By default its map is named "cache-KEY".</summary>
    public static IServiceCollection AddKeyedRumSharedCache(
        this IServiceCollection services,
        object key,
        Action<RumSharedMapOptions>? configure = null
    ) => AddCache(services, key ?? throw new ArgumentNullException(nameof(key)), configure);

    internal static void AllowRumExceptions(this IServiceCollection services)
    {
        if (GrainExceptions.Setup() is var (service, allow))
            services.AddSingleton(service, new ConfigureOptions<object>(allow));
    }

    // A null key registers an ordinary service.
    private static IServiceCollection AddMap(
        IServiceCollection services,
        object? key,
        Action<RumSharedMapOptions>? configure
    )
    {
        string name = key?.ToString() ?? Options.Options.DefaultName;
        Action<RumSharedMapOptions>? defaults = key is null ? null : options => options.Name = name;
        AddOptions(services, new(name, defaults + configure ?? (static _ => { })), key, "RumSharedMap");
        services.TryAddKeyedSingleton(key, (provider, _) => new RumSharedMap(OptionsOf(provider, name)));
        return services;
    }

    private static IServiceCollection AddCache(
        IServiceCollection services,
        object? key,
        Action<RumSharedMapOptions>? configure
    )
    {
        string name = key is null ? CacheOptions : $"{CacheOptions}:{key}";
        Action<RumSharedMapOptions> defaults = options =>
        {
            (options.Name, options.DiscardLostData) = (key is null ? "cache" : $"cache-{key}", true);
            (options.Timeout, options.ConnectTimeout) = (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(1));
        };
        AddOptions(services, new(name, defaults + configure), key, "RumSharedCache");
        services.AddKeyedSingleton<IBufferDistributedCache>(key, (provider, _) =>
            new SharedCache(OptionsOf(provider, name))
        );
        return services.AddKeyedSingleton<IDistributedCache>(key, (provider, _) =>
            provider.GetRequiredKeyedService<IBufferDistributedCache>(key)
        );
    }

    private static void AddOptions(IServiceCollection services, MapRegistration call, object? key, string kind)
    {
        services.AddSingleton(call).AllowRumExceptions();
        services
            .AddOptions<RumSharedMapOptions>(call.OptionsName)
            .Configure(call.Configure)
            .Validate<IEnumerable<MapRegistration>>(
                (_, calls) => call.IsHonoredAmong(calls),
                key is null
                    ? $"Add{kind} was called twice with different options. Use AddKeyed{kind} with a key for each"
                    : $"AddKeyed{kind} was called twice for '{key}' with different options. Use a key for each"
            )
            .ValidateOnStart();
    }

    private static RumSharedMapOptions OptionsOf(IServiceProvider provider, string optionsName) =>
        provider.GetRequiredService<IOptionsMonitor<RumSharedMapOptions>>().Get(optionsName);
}
