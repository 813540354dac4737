using Orleans.CodeGeneration;

namespace Rum.Grains;

/// <summary>
/// One partition of a shared map, which owns a hash table in a named segment. The silos' map endpoints call it for
/// clients that they have authenticated; programs use <c>RumSharedMap</c> instead.
/// </summary>
[Alias("rum.IMapPartitionGrain")]
[Version(1)]
public interface IMapPartitionGrain : IGrainWithStringKey
{
    /// <summary>Runs request frames in order and returns a reply frame for each.</summary>
    [Alias("Execute")]
    Task<MapFrames> ExecuteAsync(MapFrames requests);
}
