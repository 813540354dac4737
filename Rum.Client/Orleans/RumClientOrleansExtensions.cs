using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Orleans.Messaging;
using Rum;
using Rum.Core;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers Orleans as the control plane of <see cref="RumClient"/>.</summary>
public static class RumClientOrleansExtensions
{
    /// <summary>
    /// Finds the silos for the RUM clients of these services through the Orleans client that they have, for example
    /// because they are an Orleans silo or called AddOrleansClient. With silos of <c>rum silo run</c> it may be
    /// registered in any order; in a cluster of your own it must be registered before AddRumClient.
    /// </summary>
    public static IServiceCollection UseOrleans(this IServiceCollection services)
    {
        RumClientBuilderExtensions.Prepare(services);
        services.TryAddSingleton<IRumControlPlane>(static provider =>
            provider.GetService<IGatewayListProvider>() is { } gateways && IsBarred(provider)
                ? new OrleansControlPlane(gateways)
                : new OrleansControlPlane(provider.GetService<IClusterClient>() ?? throw NoOrleans())
        );
        return services;
    }

    /// <summary>
    /// As <see cref="UseOrleans(IServiceCollection)"/>, through a client of its own. With a tenant's key that client
    /// only says where the silos are, and doesn't connect: the silos make the grain calls.
    /// </summary>
    public static IServiceCollection UseOrleans(this IServiceCollection services, Action<IClientBuilder> configure)
    {
        // Orleans adds these settings to the client that the services have, and refuses them in a silo.
        if (services.Any(static service => service.ServiceType == typeof(IClusterClient)))
            return services.AddOrleansClient(configure).UseOrleans();
        // Hosted services start in their order, and RUM connects in its start: the Orleans client must come before it.
        ServiceDescriptor[] before = [.. services];
        services.Clear();
        services.AddOrleansClient(configure);
        for (int i = 0; i < services.Count; i++)
        {
            if (services[i].ServiceType == typeof(IHostedService) && services[i].ImplementationFactory is { } create)
                services[i] = ServiceDescriptor.Singleton(provider =>
                    UnlessBarred((IHostedService)create(provider), provider)
                );
        }
        foreach (ServiceDescriptor descriptor in before)
            services.Add(descriptor);
        return services.UseOrleans();
    }

    /// <summary>Carries the commands of RUM clients through a client that exists already.</summary>
    public static IServiceCollection UseOrleans(this IServiceCollection services, IClusterClient client)
    {
        services.TryAddSingleton<IRumControlPlane>(_ => new OrleansControlPlane(client));
        return services;
    }

    private static Exception NoOrleans() =>
        RumErrors.Create(
            RumError.BadConfiguration,
            "UseOrleans() found no Orleans client or silo in these services. Call UseOrleansClient on the host, or "
                + "UseOrleans(client => client.UseStaticClustering(...))."
        );

    private static bool IsBarred(IServiceProvider provider) => provider.GetRequiredService<ClientKey>().IsBarred;

    private static IHostedService UnlessBarred(IHostedService service, IServiceProvider provider) =>
        service is IClusterClient && IsBarred(provider) ? new NoService() : service;

    private sealed class NoService : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
