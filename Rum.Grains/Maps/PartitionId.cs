using System.Globalization;
using Rum.Core;
using Rum.Core.Council;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps;

/// <summary>Names one partition of a map. Its text is the key of its grain.</summary>
/// <param name="Owner">The tenant's number; 0 for a map of operators, or of clients without a key.</param>
/// <param name="Tenant">The tenant's name; empty for none.</param>
/// <param name="Map">The map's name.</param>
/// <param name="Index">Which partition.</param>
internal readonly record struct PartitionId(KeyOwner Owner, string Tenant, string Map, int Index)
{
    /// <summary>
    /// A stored format. It includes the tenant, because a tenant also finds segments that have no owner, and an
    /// operator those of tenants.
    /// </summary>
    public string SegmentName => Tenant.Length == 0 ? $"map/{Map}/{Index}" : $"map/{Tenant}/{Map}/{Index}";

    /// <summary>The map's name in metrics.</summary>
    public string MapLabel => Tenant.Length == 0 ? Map : $"{Tenant}/{Map}";

    /// <summary>The partition that a segment stores, if its name is known and is that of one.</summary>
    public static PartitionId? Of(SegmentInfo segment)
    {
        if (
            segment.Tag is not { Kind: SegmentKind.Map } tag
            || tag.Name.Split('/') is not [.., var map, var number]
            || !byte.TryParse(number, CultureInfo.InvariantCulture, out byte index)
        )
            return null;
        var id = new PartitionId(KeyOwner.Of(segment.Id.Value), segment.Tenant, map, index);
        return id.SegmentName == tag.Name && index < MapLimits.Partitions && MapLimits.IsName(map) ? id : null;
    }

    public static PartitionId Parse(string key) =>
        key.Split('/') is [var owner, var tenant, var map, var index]
            ? new(
                new KeyOwner(uint.Parse(owner, CultureInfo.InvariantCulture)),
                tenant,
                map,
                int.Parse(index, CultureInfo.InvariantCulture)
            )
            : throw new FormatException($"'{key}' is not the key of a map partition: number/tenant/map/index.");

    public override string ToString() => $"{Owner.Value}/{Tenant}/{Map}/{Index}";
}
