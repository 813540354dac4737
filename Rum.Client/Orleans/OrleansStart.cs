using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Rum.Core;

namespace Rum;

/// <summary>
/// Handles a RUM client that connects before its Orleans client or silo has started: because it was registered first,
/// or because the constructor of a hosted service asks for it.
/// </summary>
internal sealed class OrleansStart(IServiceProvider services)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    // Orleans fetches the cluster's manifest as part of its start. Until then it lists no grain classes.
    private bool IsDone =>
        services.GetService<IClusterManifestProvider>()?.Current.Silos.Values.Any(static silo => !silo.Grains.IsEmpty)
        != false;

    /// <summary>
    /// Null if grains can be called. Otherwise the gateways of <c>rum silo run</c>, which give the silos' addresses
    /// without a connection.
    /// </summary>
    /// <exception cref="RumConfigurationException">Neither is the case.</exception>
    public async Task<IGatewayListProvider?> GatewaysUnlessStartedAsync(
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        if (IsDone)
            return null;
        if (
            services.GetService<IGatewayListProvider>() is { } gateways
            && services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId == SiloIds.Name
        )
            return gateways;
        if (services.GetService<IOptions<HostOptions>>()?.Value.ServicesStartConcurrently == true)
        {
            for (TimeSpan waited = default; waited < timeout && !IsDone; waited += PollInterval)
                await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
        return IsDone
            ? null
            : throw RumErrors.Create(
                RumError.BadConfiguration,
                "RUM's client needs Orleans, which has not started yet. Call UseOrleansClient or UseOrleans on the "
                    + "host before AddRumClient. In a hosted service, resolve RumClient in StartAsync or "
                    + "ExecuteAsync, not in the constructor."
            );
    }
}
