namespace Rum.Core.Council;

/// <summary>A tenant as the council records it.</summary>
/// <param name="Name">The name in its key.</param>
/// <param name="Number">The number in the ids of its sessions and segments. No other name has it.</param>
/// <param name="Generation">The only generation of its key that silos accept.</param>
/// <param name="Limits">Its quota.</param>
internal sealed record TenantEntry(string Name, KeyOwner Number, uint Generation, Quota Limits);

/// <summary>A command about the tenant directory.</summary>
internal closed record TenantCommand : Command
{
    internal override int RequiredLevel => FeatureLevel.V02;
}

/// <summary>A silo has seen a valid key of a tenant that has no number yet.</summary>
internal sealed record AdmitTenant(string Name) : TenantCommand;

/// <summary>
/// An operator gives a number, and with it the segments that carry it, to a name. The name that had it gets an unused
/// number. The sessions of both tenants end.
/// </summary>
internal sealed record BindTenant(string Name, KeyOwner Number) : TenantCommand;

/// <summary>An operator revokes a tenant's keys below a generation. The generation never falls.</summary>
internal sealed record RevokeTenantKeys(string Name, uint Generation) : TenantCommand;

/// <summary>
/// Merges exported tenants into the cluster. It undoes no revocation and keeps quotas that are set. A request is
/// limited in size, so <c>TenantCodec.ToImports</c> splits an export. Answered by <see cref="TenantsImported"/>.
/// </summary>
internal sealed record ImportTenants(byte[] State) : TenantCommand;

/// <summary>The result of <see cref="ImportTenants"/>.</summary>
/// <param name="Numbers">For each exported number, the number that its tenant has in this cluster.</param>
internal sealed record TenantsImported(
    RumError Error,
    string Message,
    ulong Decree,
    IReadOnlyDictionary<KeyOwner, KeyOwner> Numbers
) : Result(Error, Message, Decree);

/// <summary>Asks for all tenants. Answered by <see cref="TenantsAnswer"/>.</summary>
internal sealed record ListTenants : CouncilRequest;

/// <summary>Answers <see cref="ListTenants"/>, ordered by number.</summary>
/// <param name="ChangedIn">The log index of the last change of a number or generation; 0 below level 1.</param>
internal sealed record TenantsAnswer(
    RumError Error,
    string Message,
    ulong Decree,
    ulong ViewDecree,
    ulong ChangedIn,
    IReadOnlyList<TenantEntry> Tenants
) : CouncilAnswer(Error, Message, Decree, ViewDecree);
