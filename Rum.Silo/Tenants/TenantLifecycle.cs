using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Binding = Rum.Silo.StateMachine.TenantTable.Binding;

namespace Rum.Silo.StateMachine;

/// <summary>Gives tenants their numbers, and carries out the commands that change a tenant.</summary>
internal sealed class TenantLifecycle(
    DecreeCounter decrees,
    ClusterPolicy policy,
    TenantTable tenants,
    SegmentTable segments,
    SessionTable sessions,
    TenantQuotas quotas,
    SessionLifecycle sessionLifecycle
)
{
    /// <summary>All tenants by number. Below level 1 only those with a quota are known by name.</summary>
    public TenantEntry[] List() =>
        policy.Level == FeatureLevel.Released
            ? [.. quotas.Tenants().Select(static it => new TenantEntry(it.Tenant, HashOf(it.Tenant), 0, it.Limits))]
            : [.. tenants.Values.Select(EntryOf)];

    /// <summary>The tenants that the current log entry has bound or changed.</summary>
    public IEnumerable<TenantEntry> Changed() =>
        tenants.Values.Where(it => it.SetIn == decrees.Current).Select(EntryOf);

    /// <summary>
    /// The cluster has just reached level 1. Each number goes to the name in its quota record, or else to the name of
    /// its oldest open session. Other numbers wait for the first name that presents them.
    /// </summary>
    public void BindReleased()
    {
        foreach (TenantStatus limited in quotas.Tenants())
            tenants.Set(limited.Tenant, HashOf(limited.Tenant), 0);
        foreach (SessionRecord session in sessions.Values)
        {
            KeyOwner number = KeyOwner.Of(session.Id.Value);
            if (IsName(session.Tenant) && HashOf(session.Tenant) == number && tenants.Find(number) is null)
                tenants.Set(session.Tenant, number, 0);
        }
        tenants.MarkChanged();
    }

    public Result Execute(SetQuota set)
    {
        if (!IsName(set.Tenant) || !set.Limits.IsSound)
            return decrees.Refuse(RumError.InvalidArgument, "a quota needs a tenant name and limits of 0 or more.");
        if (policy.Level == FeatureLevel.Released)
            return quotas.Set(set.Tenant, HashOf(set.Tenant), set.Limits);
        if (set.Limits == Quota.Unlimited && tenants.Find(set.Tenant) is null)
            return decrees.Done();
        return Check(set.Tenant) is { } wrong
            ? decrees.Refuse(wrong)
            : quotas.Set(set.Tenant, Admit(set.Tenant).Number, set.Limits);
    }

    public Result Execute(AdmitTenant admit)
    {
        if (Check(admit.Name) is { } wrong)
            return decrees.Refuse(wrong);
        Admit(admit.Name);
        return decrees.Done();
    }

    public Result Execute(RevokeTenantKeys revoke)
    {
        if (Check(revoke.Name) is { } wrong)
            return decrees.Refuse(wrong);
        Revoke(Admit(revoke.Name), revoke.Generation);
        return decrees.Done();
    }

    public Result Execute(BindTenant bind)
    {
        if (Check(bind.Name) is { } wrong)
            return decrees.Refuse(wrong);
        if (!bind.Number.IsTenant)
            return decrees.Refuse(RumError.InvalidArgument, $"{bind.Number.Value} is not a tenant number.");
        Binding? before = tenants.Find(bind.Name),
            displaced = tenants.Find(bind.Number);
        if (before?.Number == bind.Number)
            return decrees.Done();
        if (
            before is not null
            && segments.Values.FirstOrDefault(it => !it.IsAnonymous && KeyOwner.Of(it.Id.Value) == before.Number)
                is { } orphan
        )
        {
            return decrees.Refuse(
                RumError.SegmentBusy,
                $"tenant {bind.Name} has named segments under its current number {before.Number.Value}, such as "
                    + $"{orphan.Id}, and would lose them. Delete them first (rum segment list)."
            );
        }
        foreach (SessionId session in sessions.Ids.ToArray())
        {
            if (KeyOwner.Of(session.Value) is var owner && (owner == bind.Number || owner == before?.Number))
                sessionLifecycle.EndSession(session);
        }
        Quota limits = Unbind(before),
            displacedLimits = Unbind(displaced);
        tenants.Set(bind.Name, bind.Number, before?.Generation ?? 0);
        quotas.Set(bind.Name, bind.Number, limits);
        if (displaced is null)
            return decrees.Done();
        Binding moved = tenants.Set(displaced.Name, UnusedAfter(bind.Number), displaced.Generation);
        return quotas.Set(moved.Name, moved.Number, displacedLimits);
    }

    public Result Execute(ImportTenants import)
    {
        if (!TenantCodec.TryReadExport(import.State, out TenantEntry[]? exported, out _))
        {
            return decrees.Refuse(
                RumError.InvalidArgument,
                "the snapshot's list of tenants is damaged, or a later version of RUM wrote it."
            );
        }
        if (tenants.Count + exported.Count(it => tenants.Find(it.Name) is null) > TenantTable.Max)
            return decrees.Refuse(Full);
        var numbers = new Dictionary<KeyOwner, KeyOwner>();
        foreach (TenantEntry entry in exported)
        {
            // An unbound number that is in use belongs to a name with that hash, which may not be this one.
            Binding here =
                tenants.Find(entry.Name) is null && IsUnused(entry.Number)
                    ? tenants.Set(entry.Name, entry.Number, 0)
                    : Admit(entry.Name);
            Revoke(here, entry.Generation);
            if (quotas.LimitsOf(here.Number) == Quota.Unlimited)
                quotas.Set(here.Name, here.Number, entry.Limits);
            numbers[entry.Number] = here.Number;
        }
        return new TenantsImported(RumError.None, "", decrees.Current, numbers);
    }

    private static Refusal Full =>
        new(RumError.InvalidArgument, $"the cluster has reached its limit of {TenantTable.Max} tenants.");

    private static bool IsName(string name) => name.Length is > 0 and <= KeyOwner.NameMax;

    private static KeyOwner HashOf(string name) => KeyOwner.OfTenant(Encoding.UTF8.GetBytes(name));

    private Refusal? Check(string name) =>
        !IsName(name)
            ? new Refusal(RumError.InvalidArgument, $"a tenant's name has 1 to {KeyOwner.NameMax} characters.")
        : tenants.Count >= TenantTable.Max && tenants.Find(name) is null ? Full
        : null;

    private Binding Admit(string name)
    {
        if (tenants.Find(name) is { } known)
            return known;
        KeyOwner hash = HashOf(name);
        return tenants.Set(name, tenants.Find(hash) is null ? hash : UnusedAfter(hash), 0);
    }

    private void Revoke(Binding tenant, uint generation)
    {
        if (generation > tenant.Generation)
            tenants.Set(tenant.Name, tenant.Number, generation);
    }

    // Returns the quota, which follows the name.
    private Quota Unbind(Binding? tenant)
    {
        if (tenant is null)
            return Quota.Unlimited;
        Quota limits = quotas.LimitsOf(tenant.Number);
        quotas.Set(tenant.Name, tenant.Number, Quota.Unlimited);
        tenants.Remove(tenant.Name);
        return limits;
    }

    private KeyOwner UnusedAfter(KeyOwner number)
    {
        do number = number.Next;
        while (!IsUnused(number));
        return number;
    }

    private bool IsUnused(KeyOwner number) => tenants.Find(number) is null && !quotas.IsInUse(number);

    private TenantEntry EntryOf(Binding it) => new(it.Name, it.Number, it.Generation, quotas.LimitsOf(it.Number));
}
