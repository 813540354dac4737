using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Rum.Silo.Http;

namespace Rum.Grains.Hosting;

/// <summary>Bounds the connections at the silo port and the gateway, for which Orleans has no limit.</summary>
internal static class ConnectionBounds
{
    private const int ConnectionsMax = 10_000;

    /// <summary>Wraps the listeners that Orleans has registered, each under a key of its own.</summary>
    public static void AddTo(IServiceCollection services)
    {
        for (int i = 0; i < services.Count; i++)
        {
            if (
                services[i] is { IsKeyedService: true, KeyedImplementationFactory: { } make } registered
                && registered.ServiceType == typeof(IConnectionListenerFactory)
            )
            {
                services[i] = ServiceDescriptor.KeyedSingleton<IConnectionListenerFactory>(
                    registered.ServiceKey,
                    (provider, key) =>
                        new BoundedListeners(
                            (IConnectionListenerFactory)make(provider, key),
                            new OpenConnections(ConnectionsMax, evicts: false)
                        )
                );
            }
        }
    }
}
