using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Storage;
using Rum;
using Rum.Grains;
using Rum.Grains.Clustering;
using Rum.Grains.Dashboard;
using Rum.Grains.Hosting;
using Rum.Grains.Maps;
using Rum.Grains.Maps.Endpoint;
using Rum.Grains.Placement;
using Rum.Grains.Segments;
using Rum.Grains.Sessions;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Orleans.Hosting;

/// <summary>Adds RUM to an Orleans silo.</summary>
public static class RumSiloBuilderExtensions
{
    /// <summary>
    /// Adds a silo of RUM, its grains and their placement. It starts before Orleans joins its cluster and leaves after;
    /// programs reach it at <see cref="SiloSettings.Self"/>. An Orleans silo without a SiloName gets RUM's name.
    /// </summary>
    public static ISiloBuilder AddRum(this ISiloBuilder builder, SiloSettings settings)
    {
        builder.Services.AddSingleton(services => new GrainGateway(
            services.GetRequiredService<ILoggerFactory>().CreateLogger("Rum.Grains")
        ));
        builder.Services.AddSingleton(services =>
            SiloNode.Create(
                settings,
                services.GetRequiredService<ILoggerFactory>(),
                services.GetRequiredService<GrainGateway>()
            )
        );
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, CohostedSilo>();
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, EarlierRuns>();
        CohostedDashboard.AddTo(builder.Services, settings);
        return AddGrains(builder, settings.Name, isEmbedded: true);
    }

    /// <summary>
    /// Adds the grains of a silo of RUM that runs already and outlives this Orleans host. The gateway is the one that
    /// the silo was made with.
    /// </summary>
    internal static ISiloBuilder AddRum(this ISiloBuilder builder, SiloNode node, GrainGateway gateway)
    {
        // As instances: what a container is given it doesn't dispose.
        builder.Services.AddSingleton(node);
        builder.Services.AddSingleton(gateway);
        return AddGrains(builder, node.Settings.Name, isEmbedded: false);
    }

    private static ISiloBuilder AddGrains(ISiloBuilder builder, string name, bool isEmbedded)
    {
        builder.Services.Configure<SiloOptions>(options => options.SiloName ??= name);
        builder.Services.AddSingleton<IGrainPropertiesProvider, SiloMatcher.Publisher>();
        builder.Services.AddSingleton<SiloMatcher>();
        // First, as in clients: other layers on a link, TLS by certificates among them, run inside this one.
        builder.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<SiloConnectionOptions>, LinkGuard>());
        ConnectionBounds.AddTo(builder.Services);
        GrainClasses.AddTo(builder.Services);
        builder.Services.AllowRumExceptions();
        builder.Services.AddSingleton<IPlacementStrategyResolver, RingPlacementResolver>();
        builder.Services.AddSingleton<GrainStates>();
        MemoryCounters.AddTo(builder.Services);
        builder.Services.TryAddSingleton<GrainCallCounters>();
        builder.Services.AddSingleton(services => new GrainCouncil(services.GetRequiredService<SiloNode>().Router));
        builder.Services.AddSingleton<GrainRing>();
        builder.Services.AddSingleton<LocalGrains>();
        SessionHosting.AddTo(builder.Services);
        builder.Services.AddSingleton<FreedSegments>();
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, MembershipReaper>();
        builder.Services.AddSingleton<IHostedService, GrainRebalancer>();
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, GatewayOpener>();
        builder.Services.AddSingleton(static services => services.GetRequiredService<SiloNode>().Watchers.Feed);
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, SiloObserver>();
        builder.Services.AddSingleton<MapStorage>();
        builder.Services.AddSingleton<LocalPartitions>();
        builder.Services.AddSingleton<MapBuffers>();
        builder.Services.AddSingleton<StandbyPartitions>();
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services =>
            ActivatorUtilities.CreateInstance<MapEndpoint>(
                services,
                isEmbedded || builder.Services.Any(static service => service.ServiceType == typeof(IGrainStorage))
            )
        );
        return builder.AddPlacementDirector<RingPlacement, RingPlacementDirector>();
    }
}
