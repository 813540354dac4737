using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Rum;

namespace Orleans.Hosting;

/// <summary>Prepares an Orleans client for RUM.</summary>
public static class RumClientBuilderExtensions
{
    /// <summary>
    /// Lets a client that is given static gateways of RUM's silos, and no ClusterId, find the ids that they expect;
    /// and secures its links by the operator's key in RUM_KEY_FILE or <see cref="RumClientOptions.KeyFile"/>.
    /// Clients that <see cref="RumClientOrleansExtensions.UseOrleans(IServiceCollection)"/> finds or makes have this
    /// already.
    /// </summary>
    public static IClientBuilder AddRum(this IClientBuilder builder)
    {
        Prepare(builder.Services);
        return builder;
    }

    internal static void Prepare(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(ClientKey)))
            return;
        services.AddSingleton<ClientKey>();
        services.AddSingleton<IPostConfigureOptions<ClusterOptions>, SiloIds>();
        // First, as in silos: other layers on a link run inside this one.
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IConfigureOptions<ClientConnectionOptions>>(static provider =>
                provider.GetRequiredService<ClientKey>()
            )
        );
    }
}
