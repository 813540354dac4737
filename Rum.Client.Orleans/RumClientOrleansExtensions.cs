using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Orleans.Messaging;
using Rum;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers Orleans as the control plane of <see cref="RumClient"/>.</summary>
public static class RumClientOrleansExtensions
{
    /// <summary>
    /// Carries the commands of the RUM clients of these services through the Orleans client that they have, for example
    /// because they are an Orleans silo or called AddOrleansClient. The client must be connected when RUM's starts:
    /// register it first.
    /// </summary>
    public static IServiceCollection UseOrleans(this IServiceCollection services)
    {
        RumClientBuilderExtensions.Prepare(services);
        services.TryAddSingleton<IRumControlPlane>(static provider =>
            provider.GetService<IGatewayListProvider>() is { } gateways && IsBarred(provider)
                ? new OrleansControlPlane(gateways)
                : new OrleansControlPlane(provider.GetRequiredService<IClusterClient>())
        );
        return services;
    }

    /// <summary>
    /// As <see cref="UseOrleans(IServiceCollection)"/>, through a client of its own. With a tenant's key that client
    /// only says where the silos are, and doesn't connect: the silos make the grain calls.
    /// </summary>
    public static IServiceCollection UseOrleans(this IServiceCollection services, Action<IClientBuilder> configure)
    {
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

    private static bool IsBarred(IServiceProvider provider) => provider.GetRequiredService<ClientKey>().IsBarred;

    private static IHostedService UnlessBarred(IHostedService service, IServiceProvider provider) =>
        service is IClusterClient && IsBarred(provider) ? new NoService() : service;

    private sealed class NoService : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
