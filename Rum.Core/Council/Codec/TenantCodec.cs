using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes tenants and grants for messages, and as the self-versioned bytes that snapshots carry.</summary>
internal static class TenantCodec
{
    // An export without grants has the first version, which RUM 0.4 reads.
    private const byte TenantsOnly = 1,
        WithGrants = 2;
    private const int GrantBytesMax = (3 * 2) + (2 * KeyOwner.NameMax) + SegmentTag.NameBytesMax + 4;
    private const int EntryBytesMin = 2 + 4 + 4 + (3 * 8);

    // A name has at most 32 UTF-16 characters, each at most 3 bytes of UTF-8.
    private const int EntryBytesMax = EntryBytesMin + (3 * KeyOwner.NameMax);
    private const int EntriesPerImport = (RequestCodec.BytesMax - 64) / EntryBytesMax;

    public static Shape<IReadOnlyList<TenantEntry>> Entries =>
        (ref f, it) =>
            f.Check(
                f.List(it, (ref f, it) =>
                    new(f.Of(it?.Name), f.Of(it?.Number), f.Of(it?.Generation), f.Of(it?.Limits, Shapes.Limits))
                ),
                static tenants =>
                    tenants.All(static it => it is { Name.Length: > 0 and <= KeyOwner.NameMax, Number.IsTenant: true })
                    && tenants.DistinctBy(static it => it.Name).Count() == tenants.Count
                    && tenants.DistinctBy(static it => it.Number).Count() == tenants.Count
            );

    public static Shape<IReadOnlyList<Grant>> Grants =>
        (ref f, it) =>
            f.List(it, (ref f, it) =>
                f.Check(new Grant(f.Of(it?.Owner), f.Of(it?.Name), f.Of(it?.Reader), f.Of(it?.Changes)), static grant =>
                    grant.IsSound
                )
            );

    /// <summary>The bytes of an export; none if it is empty.</summary>
    public static byte[] Export(IReadOnlyList<TenantEntry> tenants, params IReadOnlyList<Grant> grants)
    {
        if (tenants.Count + grants.Count == 0)
            return [];
        byte[] buffer = new byte[1 + 4 + (tenants.Count * EntryBytesMax) + 4 + (grants.Count * GrantBytesMax)];
        var to = new SpanWriter(buffer);
        to.U8(grants.Count == 0 ? TenantsOnly : WithGrants);
        to.Put(tenants, Entries);
        if (grants.Count > 0)
            to.Put(grants, Grants);
        Invariant.Check(!to.Overflowed);
        return buffer[..to.Length];
    }

    /// <summary>Reads an export; false if it is damaged or of a later version.</summary>
    public static bool TryReadExport(
        ReadOnlySpan<byte> state,
        [NotNullWhen(true)] out TenantEntry[]? tenants,
        out IReadOnlyList<Grant> grants
    )
    {
        (tenants, grants) = ([], []);
        if (state.IsEmpty)
            return true;
        var from = new SpanReader(state);
        byte version = from.U8();
        tenants = version is TenantsOnly or WithGrants ? [.. from.Get(Entries)] : null;
        if (version == WithGrants)
            grants = from.Get(Grants);
        if (from.Failed || from.Remaining != 0)
            tenants = null;
        return tenants is not null;
    }

    /// <summary>
    /// The commands that import an export, each small enough for a request; null if it cannot be read.
    /// </summary>
    public static ImportTenants[]? ToImports(ReadOnlySpan<byte> state) =>
        TryReadExport(state, out TenantEntry[]? tenants, out _)
            ? [.. tenants.Chunk(EntriesPerImport).Select(static some => new ImportTenants(Export(some)))]
            : null;
}
