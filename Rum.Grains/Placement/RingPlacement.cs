using System.Diagnostics.CodeAnalysis;
using Orleans.Metadata;
using Orleans.Runtime.Placement;

namespace Rum.Grains.Placement;

/// <summary>
/// A segment's grain belongs on the silo that holds its first extent; a session's where the ring puts its number.
/// </summary>
internal sealed class RingPlacement : PlacementStrategy;

/// <summary>
/// Has silos with RUM place its grains by the ring. The grains declare hash-based placement, which silos without RUM
/// can resolve when they forward a call; a segment grain that they place moves to its home by itself.
/// </summary>
internal sealed class RingPlacementResolver : IPlacementStrategyResolver
{
    private static readonly string[] s_grains =
    [
        typeof(Segments.SegmentGrain).FullName!,
        typeof(Sessions.SessionGrain).FullName!,
        typeof(Maps.MapPartitionGrain).FullName!,
    ];

    /// <inheritdoc/>
    public bool TryResolvePlacementStrategy(
        GrainType grainType,
        GrainProperties? properties,
        [NotNullWhen(true)] out PlacementStrategy? result
    )
    {
        string? grain = properties?.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.FullTypeName);
        result = s_grains.Contains(grain) ? new RingPlacement() : null;
        return result is not null;
    }
}

/// <summary>A grain that <see cref="GrainRebalancer"/> moves when the ring has changed.</summary>
internal interface IRingGrain
{
    /// <summary>The shard that it follows; null if the rebalancer does not move it.</summary>
    Rum.Core.ShardId? Shard { get; }

    /// <summary>The segment that it stays active for; 0 for none.</summary>
    Rum.Core.SegmentId Segment => default;
}
