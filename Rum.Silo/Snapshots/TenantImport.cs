using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Snapshots;
using Rum.Silo.Control;
using Rum.Silo.Council;

namespace Rum.Silo.Snapshots;

/// <summary>
/// Brings a snapshot's tenants into a cluster. A segment's id contains its tenant's number, so the numbers are chosen
/// first, without changing the cluster. The tenants are imported once the snapshot is known to be intact.
/// </summary>
internal sealed class TenantImport(ICouncil council, RestoreSession session)
{
    // By their numbers in the snapshot. Each entry has its number in this cluster.
    private readonly Dictionary<KeyOwner, TenantEntry> _planned = [];
    private HashSet<KeyOwner>? _owners;

    public int Count => _planned.Count;

    public KeyOwner OwnerOf(SnapshotSegment segment) =>
        _planned.GetValueOrDefault(RestoreScope.OwnerOf(segment))?.Number ?? RestoreScope.OwnerOf(segment);

    public async Task PlanAsync(RestoreScope scope, SnapshotHeader header, CancellationToken stop)
    {
        Dictionary<KeyOwner, TenantEntry> saved = scope.TenantsOf(header);
        if (saved.Count == 0)
            return;
        Dictionary<string, KeyOwner> known = await ListAsync(stop);
        HashSet<KeyOwner> taken =
        [
            .. known.Values,
            .. scope.SegmentsOf(header).Select(RestoreScope.OwnerOf).Except(saved.Keys),
        ];
        foreach ((KeyOwner before, TenantEntry tenant) in saved)
        {
            bool exists = known.TryGetValue(tenant.Name, out KeyOwner number);
            if (!exists)
                taken.Add(number = await ChooseAsync(tenant, taken, stop));
            // Restoring single segments does not bring back a quota that was lifted.
            Quota limits = exists && scope.Segments.Count > 0 ? Quota.Unlimited : tenant.Limits;
            _planned[before] = tenant with { Number = number, Limits = limits };
        }
    }

    public async Task ApplyAsync(CancellationToken stop)
    {
        if (Count == 0)
            return;
        Dictionary<string, KeyOwner> known = await ListAsync(stop);
        HashSet<KeyOwner> taken = [.. known.Values];
        TenantEntry[] unbound = [.. _planned.Values.Where(it => known.GetValueOrDefault(it.Name) != it.Number)];
        if (unbound.Any(it => known.ContainsKey(it.Name) || taken.Contains(it.Number)))
            throw Renumbered();
        // An import gives a number that segments already carry only to the name with that hash.
        foreach (TenantEntry tenant in unbound.Where(static it => it.Number != RestoreScope.HashOf(it.Name)))
            await session.DecideAsync(new BindTenant(tenant.Name, tenant.Number), stop);
        foreach (ImportTenants import in TenantCodec.ToImports(TenantCodec.Export([.. _planned.Values]))!)
        {
            if (((TenantsImported)await session.DecideAsync(import, stop)).Numbers.Any(static it => it.Key != it.Value))
                throw Renumbered();
        }
    }

    private static IOException Renumbered() =>
        new("the cluster's tenants changed during the restore, so no segment was restored; run it again");

    // Segments from 0.1 may carry a number that no name is bound to. It belongs to the name with that hash.
    private async Task<KeyOwner> ChooseAsync(TenantEntry tenant, HashSet<KeyOwner> taken, CancellationToken stop)
    {
        KeyOwner number = tenant.Number,
            hash = RestoreScope.HashOf(tenant.Name);
        while (taken.Contains(number) || (number != hash && (_owners ??= await OwnersAsync(stop)).Contains(number)))
            number = taken.Contains(hash) ? number.Next : hash;
        return number;
    }

    private async Task<HashSet<KeyOwner>> OwnersAsync(CancellationToken stop)
    {
        var owners = new HashSet<KeyOwner>();
        for (SegmentId after = default; ; )
        {
            SegmentsAnswer some = await AskAsync<SegmentsAnswer>(new ListSegments(after, int.MaxValue), stop);
            owners.UnionWith(some.Segments.Select(static it => KeyOwner.Of(it.Id.Value)));
            if (!some.More)
                return owners;
            after = some.Segments[^1].Id;
        }
    }

    private async Task<Dictionary<string, KeyOwner>> ListAsync(CancellationToken stop)
    {
        TenantsAnswer answer = await AskAsync<TenantsAnswer>(new ListTenants(), stop);
        return answer.Tenants.ToDictionary(static it => it.Name, static it => it.Number);
    }

    private async Task<T> AskAsync<T>(CouncilRequest request, CancellationToken stop)
        where T : CouncilAnswer
    {
        CouncilAnswer answer = await council.AskAsync(request, stop);
        return answer as T ?? throw new CouncilRefusedException(answer.Error, answer.Message);
    }
}
