using Rum.Core.Council;
using Rum.FastPath.Keys;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>An authenticated client and the map that it has named.</summary>
/// <param name="Map">The map's name.</param>
/// <param name="Root">The root key that its key derives from; null without a key.</param>
/// <param name="Tenant">Null for operators and clients without a key, whose maps have no owner.</param>
internal sealed record MapCaller(string Map, ulong? Root, TenantEntry? Tenant)
{
    public PartitionId Partition(int index) => new(Tenant?.Number ?? default, Tenant?.Name ?? "", Map, index);

    /// <summary>Whether the silo's keys and security rule admit it now.</summary>
    public bool IsAllowedBy(SealPolicy? policy) =>
        Root is not { } root
            ? policy?.Rule != SealRule.Require
            : !policy!.Keys.HasRetired(root) && (Tenant is null || policy.Tenants.Confirms(Tenant));
}
