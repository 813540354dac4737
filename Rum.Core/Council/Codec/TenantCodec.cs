using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes tenants for answers, and as the self-versioned bytes that snapshots carry.</summary>
internal static class TenantCodec
{
    private const byte ExportVersion = 1;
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

    /// <summary>The bytes of an export; none for no tenants.</summary>
    public static byte[] Export(IReadOnlyList<TenantEntry> tenants)
    {
        if (tenants.Count == 0)
            return [];
        byte[] buffer = new byte[1 + 4 + (tenants.Count * EntryBytesMax)];
        var to = new SpanWriter(buffer);
        to.U8(ExportVersion);
        to.Put(tenants, Entries);
        Invariant.Check(!to.Overflowed);
        return buffer[..to.Length];
    }

    /// <summary>Reads an export; false if it is damaged or of a later version.</summary>
    public static bool TryReadExport(ReadOnlySpan<byte> state, [NotNullWhen(true)] out TenantEntry[]? tenants)
    {
        var from = new SpanReader(state);
        tenants =
            state.IsEmpty ? []
            : from.U8() == ExportVersion ? [.. from.Get(Entries)]
            : null;
        if (from.Failed || from.Remaining != 0)
            tenants = null;
        return tenants is not null;
    }

    /// <summary>
    /// The commands that import an export, each small enough for a request; null if it cannot be read.
    /// </summary>
    public static ImportTenants[]? ToImports(ReadOnlySpan<byte> state) =>
        TryReadExport(state, out TenantEntry[]? tenants)
            ? [.. tenants.Chunk(EntriesPerImport).Select(static some => new ImportTenants(Export(some)))]
            : null;
}
