using System.Diagnostics.CodeAnalysis;
using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes tenants for answers, and as the self-versioned bytes that snapshots carry.</summary>
internal static class TenantCodec
{
    private const byte ExportVersion = 1;
    private const int EntryBytesMin = 2 + 4 + 4 + QuotaCodec.Bytes;

    // A name has at most 32 UTF-16 characters, each at most 3 bytes of UTF-8.
    private const int EntryBytesMax = EntryBytesMin + (3 * KeyOwner.NameMax);
    private const int EntriesPerImport = (RequestCodec.BytesMax - 64) / EntryBytesMax;

    /// <summary>The bytes of an export; none for no tenants.</summary>
    public static byte[] Export(IReadOnlyList<TenantEntry> tenants)
    {
        if (tenants.Count == 0)
            return [];
        byte[] buffer = new byte[1 + 4 + (tenants.Count * EntryBytesMax)];
        var to = new SpanWriter(buffer);
        to.U8(ExportVersion);
        Write(ref to, tenants);
        Invariant.Check(!to.Overflowed);
        return buffer[..to.Length];
    }

    /// <summary>Reads an export; false if it is damaged or of a later version.</summary>
    public static bool TryReadExport(ReadOnlySpan<byte> state, [NotNullWhen(true)] out TenantEntry[]? tenants)
    {
        var from = new SpanReader(state);
        tenants =
            state.IsEmpty ? []
            : from.U8() == ExportVersion ? Read(ref from)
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

    public static void Write(ref SpanWriter to, IReadOnlyList<TenantEntry> tenants)
    {
        to.U32((uint)tenants.Count);
        foreach (TenantEntry tenant in tenants)
        {
            to.String(tenant.Name);
            to.U32(tenant.Number.Value);
            to.U32(tenant.Generation);
            QuotaCodec.Write(ref to, tenant.Limits);
        }
    }

    public static TenantEntry[] Read(ref SpanReader from)
    {
        var tenants = new TenantEntry[from.Count(EntryBytesMin)];
        for (int i = 0; i < tenants.Length; i++)
        {
            tenants[i] = new TenantEntry(
                from.String(),
                new KeyOwner(from.U32()),
                from.U32(),
                QuotaCodec.Read(ref from)
            );
            if (tenants[i] is not { Name.Length: > 0 and <= KeyOwner.NameMax, Number.IsTenant: true })
                from.Fail();
        }
        if (
            tenants.DistinctBy(static it => it.Name).Count() != tenants.Length
            || tenants.DistinctBy(static it => it.Number).Count() != tenants.Length
        )
            from.Fail();
        return tenants;
    }

    public static void WriteNumbers(ref SpanWriter to, IReadOnlyDictionary<KeyOwner, KeyOwner> numbers)
    {
        to.U32((uint)numbers.Count);
        foreach ((KeyOwner exported, KeyOwner here) in numbers)
        {
            to.U32(exported.Value);
            to.U32(here.Value);
        }
    }

    public static Dictionary<KeyOwner, KeyOwner> ReadNumbers(ref SpanReader from)
    {
        var numbers = new Dictionary<KeyOwner, KeyOwner>();
        for (int left = from.Count(8); left > 0; left--)
        {
            if (!numbers.TryAdd(new KeyOwner(from.U32()), new KeyOwner(from.U32())))
                from.Fail();
        }
        return numbers;
    }
}
