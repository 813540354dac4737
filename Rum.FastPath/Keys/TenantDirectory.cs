using System.Text;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.FastPath.Keys;

/// <summary>A silo's copy of the council's tenant numbers and key generations. Immutable.</summary>
internal sealed class TenantDirectory
{
    private readonly Dictionary<string, TenantEntry>? _tenants;

    public TenantDirectory(IEnumerable<TenantEntry> tenants) =>
        _tenants = tenants.ToDictionary(static tenant => tenant.Name);

    private TenantDirectory() { }

    /// <summary>
    /// Without a council: a tenant's number is the hash of its name, and its key has generation 0.
    /// </summary>
    public static TenantDirectory ByHash { get; } = new();

    /// <summary>Before a silo has heard from the council: it neither accepts nor refuses tenants.</summary>
    public static TenantDirectory Unknown { get; } = new([]);

    /// <summary>Null if the council has not given the name a number yet.</summary>
    public TenantEntry? Find(string name) =>
        _tenants is null
            ? new TenantEntry(name, KeyOwner.OfTenant(Encoding.ASCII.GetBytes(name)), 0, Quota.Unlimited)
            : _tenants.GetValueOrDefault(name);

    /// <summary>Whether an identity that was accepted earlier is still valid.</summary>
    public bool Confirms(TenantEntry tenant) =>
        Find(tenant.Name) is { } now && (now.Number, now.Generation) == (tenant.Number, tenant.Generation);
}
