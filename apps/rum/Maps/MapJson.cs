using System.Text.Json.Serialization;

namespace Rum.Cli.Maps;

/// <summary>A line of an export: an entry, or the first or last line, which reveal a truncated file.</summary>
internal sealed record MapLine
{
    /// <summary>The version of the format, in the first line.</summary>
    public int? RumMapExport { get; init; }

    /// <summary>The number of entries, in the last line.</summary>
    public long? Entries { get; init; }

    public string? Key { get; init; }

    public byte[]? Base64 { get; init; }

    /// <summary>The value as text, instead of <see cref="Base64"/>.</summary>
    public string? Text { get; init; }

    /// <summary>A Unix time.</summary>
    public long? ExpiresMs { get; init; }

    public long? SlidingMs { get; init; }

    /// <summary>Whether the entry may be evicted.</summary>
    public bool? Cache { get; init; }

    public static MapLine Of(StoredEntry stored) =>
        new()
        {
            Key = stored.Key,
            Base64 = stored.Entry.Value,
            ExpiresMs = stored.Terms.DeadlineMs == long.MaxValue ? null : stored.Terms.DeadlineMs,
            SlidingMs = stored.Terms.SlidingMs == 0 ? null : stored.Terms.SlidingMs,
            Cache = stored.Terms.IsEvictable ? true : null,
        };
}

/// <summary>A row of <c>rum map list</c>.</summary>
internal sealed record MapRow(string Name, string Tenant, long SizeBytes, int Copies);

/// <summary>The result of an export or an import.</summary>
internal sealed record MapTransfer(string Map, long Entries, long Expired);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow
)]
[JsonSerializable(typeof(MapLine))]
[JsonSerializable(typeof(MapRow[]))]
[JsonSerializable(typeof(MapTransfer))]
internal sealed partial class MapJson : JsonSerializerContext;
