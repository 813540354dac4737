using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Configuration;
using Orleans.Messaging;
using Rum;

namespace Orleans.Hosting;

/// <summary>Finds Orleans' gateways through RUM's council.</summary>
public static class RumClusteringClientExtensions
{
    /// <summary>
    /// Reads the gateways from the membership table on the council, and follows silos as they come and go. The council
    /// is found through <see cref="RumClientOptions.Machines"/> or RUM_MACHINES, else at the local development silo.
    /// </summary>
    public static IClientBuilder UseRumClustering(this IClientBuilder builder)
    {
        builder.Services.TryAddSingleton<CouncilGateways>();
        builder.Services.Replace(
            ServiceDescriptor.Singleton<IGatewayListProvider>(static services =>
                services.GetRequiredService<CouncilGateways>()
            )
        );
        // The client's key and cluster id are found by these addresses.
        builder
            .Services.AddOptions<StaticGatewayListProviderOptions>()
            .Configure<CouncilGateways>(
                static (options, council) => options.Gateways = [.. council.Silos.Select(SiloIds.GatewayOf)]
            );
        return builder.AddRum();
    }
}
