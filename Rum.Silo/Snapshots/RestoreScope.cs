using System.Globalization;
using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Snapshots;

namespace Rum.Silo.Snapshots;

/// <summary>Which part of a snapshot is restored, and under which name. Throws <see cref="IOException"/>.</summary>
/// <param name="Segments">Names, keys or numbers; none selects all.</param>
/// <param name="Tenant">Limits the selection to one tenant.</param>
/// <param name="NewName">Of the one segment, or else of the tenant.</param>
internal sealed record RestoreScope(IReadOnlyList<string> Segments, string? Tenant = null, string? NewName = null)
{
    public static RestoreScope Everything { get; } = new([]);

    public bool IsPartial => Segments.Count > 0 || Tenant is not null;

    private bool RenamesTenant => NewName is not null && Segments.Count == 0;

    public SnapshotSegment[] SegmentsOf(SnapshotHeader header)
    {
        KeyOwner? owner = FindTenant(header)?.Number;
        SnapshotSegment[] all = [.. header.Segments.Where(it => owner is null || OwnerOf(it) == owner)];
        return Segments.Count == 0 ? all : [.. Segments.SelectMany(which => Find(which, all, header)).Distinct()];
    }

    /// <summary>Selects what a snapshot has under the names and tenants of some of the cluster's segments.</summary>
    /// <param name="present">The cluster's segments, with their tags.</param>
    /// <param name="header">The snapshot.</param>
    /// <param name="absent">Those that it does not have.</param>
    public RestoreScope Covering(IReadOnlyList<SegmentInfo> present, SnapshotHeader header, out SegmentInfo[] absent)
    {
        // Another cluster may have given a tenant another number.
        Dictionary<string, KeyOwner> numbers = AllTenants(header)
            .ToDictionary(static it => it.Name, static it => it.Number);
        ILookup<(KeyOwner, UInt128), SnapshotSegment> saved = SegmentsOf(header)
            .ToLookup(static it => (OwnerOf(it), it.Key));
        absent = [.. present.Where(it => !CopiesOf(it).Any())];
        return this with { Segments = [.. present.SelectMany(CopiesOf).Select(static it => $"{it.Id.Value}")] };

        IEnumerable<SnapshotSegment> CopiesOf(SegmentInfo segment) =>
            saved[(numbers.GetValueOrDefault(segment.Tenant ?? "", KeyOwner.Of(segment.Id.Value)), segment.Key)];
    }

    /// <summary>The tenants to import, by their numbers in the snapshot.</summary>
    public Dictionary<KeyOwner, TenantEntry> TenantsOf(SnapshotHeader header)
    {
        // Revocations belong to the old name's keys.
        if (RenamesTenant && NewName != Tenant && FindTenant(header) is { } old)
            return new() { [old.Number] = new TenantEntry(NewName!, HashOf(NewName!), 0, old.Limits) };
        HashSet<KeyOwner> owners = [.. SegmentsOf(header).Select(OwnerOf)];
        return AllTenants(header)
            .Where(it => !IsPartial || it.Name == Tenant || owners.Contains(it.Number))
            .ToDictionary(static it => it.Number);
    }

    /// <summary>The grants of the names that are restored, and in a whole restore all revocations.</summary>
    public Grant[] GrantsOf(SnapshotHeader header)
    {
        (TenantEntry[] tenants, IReadOnlyList<Grant> grants) = ReadTenants(header);
        if (NewName is not null || grants.Count == 0)
            return [];
        Dictionary<string, KeyOwner> numbers = tenants.ToDictionary(static it => it.Name, static it => it.Number);
        numbers[""] = KeyOwner.Operators;
        HashSet<(KeyOwner, UInt128)> restored =
        [
            .. SegmentsOf(header).Select(it => (KeyOwner.OfSegment(it.Id), it.Key)),
        ];
        return
        [
            .. from it in grants
            where
                !(it.IsActive || IsPartial)
                || (numbers.TryGetValue(it.Owner, out KeyOwner owner) && IsRestored(owner, it.Name))
            select it,
        ];

        bool IsRestored(KeyOwner owner, string name) => Grant.KeysOf(name).Any(key => restored.Contains((owner, key)));
    }

    /// <summary>A selected segment with the key and the namespace that it gets.</summary>
    public SnapshotSegment Rename(SnapshotSegment segment)
    {
        if (NewName is null)
            return segment;
        SegmentTag tag = segment.Tag ?? SegmentTag.Unknown;
        if (RenamesTenant)
        {
            // In the shared namespace of 0.1, the copy would replace the original.
            segment = segment with { Flags = segment.Flags | SegmentName.PerTenant };
            // The names of a map's partitions include their tenant's.
            return tag.Kind == SegmentKind.Map && tag.Name.Split('/') is ["map", _, var map, var index]
                ? Named($"map/{NewName}/{map}/{index}", tag.Kind)
                : segment;
        }
        if (SegmentKey.TryParse(NewName, out SegmentKey key) && !key.IsAnonymous)
            return segment with { Key = key.Value, Tag = tag with { Name = "" } };
        return Named(
            NewName,
            segment.Key == SegmentKey.FromDirectory(Segments[0]).Value ? SegmentKind.FileStore : tag.Kind
        );

        SnapshotSegment Named(string name, SegmentKind kind) =>
            segment with
            {
                Key = SegmentTag.KeyOf(name, kind),
                Tag = SegmentTag.Of(name, kind) with { CreatedMs = tag.CreatedMs },
            };
    }

    public static KeyOwner OwnerOf(SnapshotSegment segment) => KeyOwner.Of(segment.Id.Value);

    public static KeyOwner HashOf(string tenant) => KeyOwner.OfTenant(Encoding.UTF8.GetBytes(tenant));

    private static TenantEntry[] AllTenants(SnapshotHeader header) => ReadTenants(header).Tenants;

    private static (TenantEntry[] Tenants, IReadOnlyList<Grant> Grants) ReadTenants(SnapshotHeader header) =>
        TenantCodec.TryReadExport(header.Extras?.Tenants ?? [], out TenantEntry[]? tenants, out var grants)
            ? (tenants, grants)
            : throw new IOException("a later version of RUM wrote the tenants of this snapshot; upgrade rum first");

    private TenantEntry? FindTenant(SnapshotHeader header)
    {
        if (Tenant is null)
            return null;
        TenantEntry[] all = AllTenants(header);
        if (Array.Find(all, it => it.Name == Tenant) is { } listed)
            return listed;
        // RUM 0.1 knew tenants only by the hashes of their names.
        KeyOwner hash = HashOf(Tenant);
        return all.All(it => it.Number != hash) && header.Segments.Any(it => OwnerOf(it) == hash)
            ? new TenantEntry(Tenant, hash, 0, Quota.Unlimited)
            : throw Lacks(header, $"tenant '{Tenant}'");
    }

    private SnapshotSegment[] Find(string which, SnapshotSegment[] among, SnapshotHeader header)
    {
        UInt128[] keys = SegmentKey.TryParse(which, out SegmentKey key)
            ? [key.Value]
            : [SegmentKey.FromName(which).Value, SegmentKey.FromDirectory(which).Value];
        SnapshotSegment[] found = Array.FindAll(among, it => keys.Contains(it.Key));
        if (found.Length == 0 && ulong.TryParse(which, NumberStyles.None, CultureInfo.InvariantCulture, out ulong id))
            found = Array.FindAll(among, it => it.Id.Value == id);
        if (found.Length == 0)
            throw Lacks(header, $"segment or directory '{which}'{(Tenant is null ? "" : $" of tenant {Tenant}")}");
        if (found.DistinctBy(OwnerOf).Count() == 1)
            return found;
        Dictionary<KeyOwner, string> names = AllTenants(header)
            .ToDictionary(static it => it.Number, static it => $" of tenant {it.Name}");
        IEnumerable<string> choices = found.Take(8).Select(it => it.Id + names.GetValueOrDefault(OwnerOf(it), ""));
        throw new IOException(
            $"snapshot {header.Name} has several segments '{which}' ({string.Join(", ", choices)}). "
                + "Nothing was changed. Add --tenant, or give the segment's number"
        );
    }

    private static IOException Lacks(SnapshotHeader header, string what) =>
        new($"snapshot {header.Name} has no {what}. Nothing was changed. Check the name, or use another snapshot");
}
