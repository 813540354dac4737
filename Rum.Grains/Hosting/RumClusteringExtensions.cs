using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Configuration;
using Rum.Grains.Clustering;
using Rum.Grains.Hosting;
using Rum.Silo;

namespace Orleans.Hosting;

/// <summary>Stores Orleans' membership table on RUM's council.</summary>
public static class RumClusteringExtensions
{
    /// <summary>
    /// Uses the council as Orleans' clustering provider, so that no database is needed. Every silo of the Orleans
    /// cluster must also call <c>AddRum</c>, and a RUM cluster holds the table of one Orleans cluster.
    /// </summary>
    public static ISiloBuilder UseRumClustering(this ISiloBuilder builder)
    {
        builder.Services.Replace(
            ServiceDescriptor.Singleton<IMembershipTable>(static services => new CouncilMembershipTable(
                services.GetService<SiloNode>()?.Council
                    ?? throw new OrleansConfigurationException("UseRumClustering needs AddRum in the same silo.")
            ))
        );
        return builder.Configure<ClusterMembershipOptions>(ClockTolerance.Apply);
    }
}
