using Rum.Core.Council;

namespace Rum.Silo.Configuration;

/// <summary>The settings plane and clustering as they were given; null: the cluster's record decides.</summary>
internal sealed record PlaneSettings(string? Plane, string? Clustering)
{
    /// <summary>What a cluster records that this silo initializes.</summary>
    public PlaneChoice ForNewCluster => Over(PlaneChoice.Default);

    /// <summary>What the silo runs in a cluster with this record, or without one.</summary>
    public PlaneChoice Over(PlaneChoice? record) => (record ?? PlaneChoice.Released).With(Plane, Clustering);
}
