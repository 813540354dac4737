using System.Text.Json;
using System.Text.Json.Serialization;
using Rum.Core.Council;

namespace Rum.Silo.Usage;

// What /rum/api/usage prints. Field names are part of the interface: add, never rename. Bytes count every copy. The
// numbers of sessions and segments are strings, because those of tenants exceed the precision of JavaScript.

/// <summary>Who holds the memory, and how programs are doing. Lists have the largest first.</summary>
/// <param name="Names">False: names of data, hosts, users and labels are withheld.</param>
/// <param name="Programs">The largest ones, and those that wait most.</param>
/// <param name="LargestUnused">The largest named data that no session has open.</param>
internal sealed record UsageReport(
    bool Names,
    MemoryParts Memory,
    IReadOnlyList<TenantUsage> Tenants,
    Remainder OtherTenants,
    IReadOnlyList<ProgramUsage> Programs,
    Remainder OtherPrograms,
    IReadOnlyList<DataUsage> Data,
    Remainder OtherData,
    DataUsage? LargestUnused,
    ProgramDetail? Detail,
    IReadOnlyList<UsageEvent> Events
)
{
    /// <summary>What failures affect, the worst first.</summary>
    public IReadOnlyList<Impact>? Affected { get; init; }

    /// <summary>Null if the leader refused.</summary>
    public static UsageReport? Of(CouncilAnswer? answer) =>
        answer is UsageAnswer it ? JsonSerializer.Deserialize(it.Json, UsageJson.Default.UsageReport) : null;
}

/// <summary>Invariant: allocated + sparse = programs + data + other.</summary>
/// <param name="OtherBytes">Freed but not yet dropped, or sparse and not attributed to a segment.</param>
internal sealed record MemoryParts(
    long CapacityBytes,
    long AllocatedBytes,
    long SparseBytes,
    long ProgramBytes,
    long DataBytes,
    long OtherBytes
);

/// <summary>What a list leaves out of all that matches the search.</summary>
internal sealed record Remainder(int Count, long Bytes);

/// <param name="QuotaUsedBytes">What counts against the quota, which takes sparse segments at their full size.</param>
internal sealed record TenantUsage(
    string Name,
    long ProgramBytes,
    long DataBytes,
    long? QuotaBytes,
    long? QuotaUsedBytes
)
{
    public long Bytes => ProgramBytes + DataBytes;
}

/// <param name="Name">The program's name and process id.</param>
/// <param name="Bytes">Its anonymous memory.</param>
/// <param name="OpenBytes">The named data that it has open.</param>
/// <param name="Paging">Null if it has reported nothing lately.</param>
internal sealed record ProgramUsage(
    string Name,
    string Label,
    string Host,
    string User,
    string Tenant,
    [property: JsonNumberHandling(UsageJson.AsString)] ulong Session,
    long Bytes,
    long OpenBytes,
    long SilentSeconds,
    PagingUsage? Paging
)
{
    /// <summary>"active" or "unresponsive".</summary>
    public string State { get; init; } = "active";

    /// <summary>When its anonymous memory is freed at the latest; null while it is active.</summary>
    public long? FreedInSeconds { get; init; }

    /// <summary>What hosts its lifecycle: "grain" or "leader".</summary>
    public string WatchedBy { get; init; } = "leader";

    /// <summary>The name of its grain's silo; empty if it has none.</summary>
    public string GrainSilo { get; init; } = "";

    /// <summary>As <see cref="DataUsage.Health"/>, of all that it owns or has open.</summary>
    public string Health { get; init; } = "";
}

/// <summary>A program's paging over about the last ten seconds.</summary>
/// <param name="WaitPercent">The time in faults, summed over its threads, as a share of that time; at most 100.</param>
/// <param name="FaultsWithHalfMore">Estimated faults a second with 1.5 times the local memory.</param>
/// <param name="FaultsWithTwice">The same with twice the local memory.</param>
internal sealed record PagingUsage(
    long LocalBytes,
    long LocalLimitBytes,
    string Transport,
    long FaultsPerSecond,
    long ReadBytesPerSecond,
    long WrittenBytesPerSecond,
    long FaultP50Ns,
    long FaultP99Ns,
    int WaitPercent,
    long FaultsWithHalfMore,
    long FaultsWithTwice
)
{
    public bool NeedsMemory { get; init; }

    public string Advice { get; init; } = "";
}

/// <summary>A named segment with its superseded versions, or all segments of a map.</summary>
/// <param name="Name">Empty if it is unknown or withheld.</param>
/// <param name="Segment">The first segment, which <paramref name="Key"/> belongs to.</param>
/// <param name="OpenIn">The first of the sessions that have it open; empty for none.</param>
internal sealed record DataUsage(
    string Name,
    string Kind,
    string Tenant,
    [property: JsonNumberHandling(UsageJson.AsString)] ulong Segment,
    string Key,
    long Bytes,
    long SizeBytes,
    int Copies,
    long CreatedTimeMs,
    string OpenIn,
    int Sessions
)
{
    /// <summary>lost, unreachable or degraded; empty if it is whole.</summary>
    public string Health { get; init; } = "";

    /// <summary>The numbers of all its segments.</summary>
    public IReadOnlyList<string> Segments { get; init; } = [];

    /// <summary>Null unless it is a map that has been open under this leader.</summary>
    public MapUsage? Map { get; init; }

    /// <summary>The versions of a published name that take memory; 0 for other data.</summary>
    public int Versions { get; init; }

    /// <summary>The part of <see cref="Bytes"/> that only the readers of superseded versions keep.</summary>
    public long SupersededBytes { get; init; }
}

/// <param name="Segments">Its largest anonymous segments.</param>
internal sealed record ProgramDetail(
    ProgramUsage Program,
    IReadOnlyList<PagingPoint> History,
    IReadOnlyList<AnonymousUsage> Segments
);

/// <param name="Second">Since the program's session began.</param>
internal readonly record struct PagingPoint(int Second, int FaultsPerSecond, int WaitPercent);

internal sealed record AnonymousUsage([property: JsonNumberHandling(UsageJson.AsString)] ulong Segment, long SizeBytes);

internal sealed record UsageEvent(ulong Number, long AtMs, string Kind, string Text);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(UsageReport))]
internal sealed partial class UsageJson : JsonSerializerContext
{
    public const JsonNumberHandling AsString =
        JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString;
}
