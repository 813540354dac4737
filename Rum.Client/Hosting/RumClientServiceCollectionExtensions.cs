using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Rum;
using Rum.Core.Serialization;
using Rum.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

// The priorities keep calls that pass null unambiguous.

/// <summary>Registers <see cref="RumClient"/> with a host.</summary>
public static class RumClientServiceCollectionExtensions
{
    /// <summary>
    /// Adds a <see cref="RumClient"/> that connects when the host starts and is disposed when it stops. Options are
    /// validated at the start. Hosts stop services in the reverse order of registration: what uses the client until its
    /// own stop is registered after it.
    /// Resolved before the start it connects then, blocking. When the silos end its session it reconnects by itself.
    /// </summary>
    [OverloadResolutionPriority(1)]
    public static IServiceCollection AddRumClient(
        this IServiceCollection services,
        Action<RumClientOptions>? configure = null
    ) => Add(services, null, configure);

    /// <summary>
    /// The same with options from a section, whose keys are the properties of <see cref="RumClientOptions"/> and
    /// <c>ConnectionString</c>. An unknown key fails the host's start.
    /// </summary>
    public static IServiceCollection AddRumClient(this IServiceCollection services, IConfiguration configuration) =>
        Add(services, null, From(configuration));

    /// <summary>The same with options from a connection string; see <see cref="RumClientOptions.Parse"/>.</summary>
    public static IServiceCollection AddRumClient(this IServiceCollection services, string connectionString) =>
        Add(services, null, From(connectionString));

    /// <summary>
    /// As <see cref="AddRumClient(IServiceCollection, Action{RumClientOptions}?)"/> under a key; its options have the
    /// key's text as their name.
    /// </summary>
    [OverloadResolutionPriority(1)]
    public static IServiceCollection AddKeyedRumClient(
        this IServiceCollection services,
        object key,
        Action<RumClientOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(key);
        return Add(services, key, configure);
    }

    /// <summary>The same with options from a section.</summary>
    public static IServiceCollection AddKeyedRumClient(
        this IServiceCollection services,
        object key,
        IConfiguration configuration
    ) => services.AddKeyedRumClient(key, From(configuration));

    /// <summary>The same with options from a connection string.</summary>
    public static IServiceCollection AddKeyedRumClient(
        this IServiceCollection services,
        object key,
        string connectionString
    ) => services.AddKeyedRumClient(key, From(connectionString));

    /// <summary>
    /// Adds a health check of the client (of a key). It fails unless the silos answer a heartbeat within two seconds,
    /// and while an open segment has lost data. It is degraded while a silo is unresponsive.
    /// </summary>
    public static IHealthChecksBuilder AddRumClient(
        this IHealthChecksBuilder builder,
        string name = "rum",
        object? key = null,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    ) =>
        builder.Add(
            new HealthCheckRegistration(
                name,
                services => new RumClientHealthCheck(services.GetRequiredKeyedService<RumClientConnection>(KeyOf(key))),
                failureStatus,
                tags
            )
        );

    private static IServiceCollection Add(IServiceCollection services, object? key, Action<RumClientOptions>? configure)
    {
        if (GrainExceptions.Setup() is var (service, allow))
            services.AddSingleton(service, new ConfigureOptions<object>(allow));
        string name = key?.ToString() ?? Options.Options.DefaultName;
        OptionsBuilder<RumClientOptions> options = services.AddOptions<RumClientOptions>(name).ValidateOnStart();
        if (configure is not null)
            options.Configure(configure);
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<RumClientOptions>, RumClientOptionsValidator>()
        );
        services.TryAddKeyedSingleton(KeyOf(key), (provider, _) =>
            new RumClientConnection(
                provider.GetRequiredService<IOptionsMonitor<RumClientOptions>>().Get(name),
                provider.GetService<IRumControlPlane>(),
                provider.GetService<ILoggerFactory>()?.CreateLogger<RumClient>() ?? NullLogger<RumClient>.Instance,
                provider.GetService<TimeProvider>() ?? TimeProvider.System
            )
        );
        services.AddSingleton<IHostedService>(provider => new RumClientStarter(
            provider.GetRequiredKeyedService<RumClientConnection>(KeyOf(key))
        ));
        if (key is null)
            services.TryAddSingleton(provider =>
                provider.GetRequiredKeyedService<RumClientConnection>(KeyOf(null)).Client
            );
        else
            services.TryAddKeyedSingleton(key, (provider, _) =>
                provider.GetRequiredKeyedService<RumClientConnection>(KeyOf(key)).Client
            );
        return services;
    }

    private static Action<RumClientOptions> From(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return options => RumClientOptionsReader.Read(options, configuration);
    }

    private static Action<RumClientOptions> From(string connectionString)
    {
        ArgumentNullException.ThrowIfNull(connectionString);
        return options => RumClientOptionsReader.Read(options, connectionString);
    }

    private static object KeyOf(object? key) => key ?? typeof(RumClientConnection);
}
