using System.Text.Json;
using System.Text.Json.Serialization;

namespace Rum.Silo.Reporting;

// What the HTTP server and rum --json print. Field names are part of the interface: add, never rename.

/// <summary>
/// The cluster, as /status and <c>rum status --json</c> print it. <paramref name="Snapshot"/>: the one that is being
/// made, <paramref name="LastSnapshot"/>: the last complete one, or null.
/// </summary>
internal sealed record ClusterReport(
    string ClusterId,
    uint Generation,
    ulong Decree,
    ShardsReport Shards,
    int Copies,
    int Sessions,
    int Segments,
    long CapacityBytes,
    long ChargedBytes,
    string Survivable,
    IReadOnlyList<SiloReport> Silos,
    IReadOnlyList<SeatReport> Council,
    SnapshotReport? Snapshot,
    SnapshotReport? LastSnapshot,
    bool AcrossRacks
)
{
    /// <summary>Tenants that have a quota.</summary>
    public IReadOnlyList<TenantReport> Tenants { get; init; } = [];

    /// <summary>Why data that follows the cluster cannot get its copies; null if nothing holds it back.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CopiesObstacle { get; init; }

    /// <summary>The most root keys that any silo accepts: more than one during a rotation, 0 if not known.</summary>
    public int RootKeys { get; init; }

    /// <summary>Who has used a key from an older root key in the last 30 seconds, such as "tenant web".</summary>
    public IReadOnlyList<string> OldKeyUsers { get; init; } = [];

    /// <summary>What makes the cluster less safe than it seems, though nothing has failed.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Lost and recovered segments; null for a tenant's key.</summary>
    public RecoveryReport? Recovery { get; init; }

    /// <summary>The cluster's control plane.</summary>
    public PlaneReport? Plane { get; init; }

    /// <summary>The silos that count in the totals.</summary>
    internal IEnumerable<SiloReport> Running => Silos.Where(static it => it.State != "left" && !it.IsDead);
}

/// <summary>A tenant with a quota: what it may have at most, and what it has.</summary>
internal sealed record TenantReport(string Tenant, QuotaReport Limits, QuotaReport Used);

/// <summary>Bytes with each copy counted, sessions and segments; as a limit null: there is none.</summary>
internal sealed record QuotaReport(long? Bytes, long? Sessions, long? Segments);

/// <summary>
/// A seat of the council, or a candidate: its role is leader, member or candidate. <paramref name="AnsweredMs"/> is how
/// long ago the leader heard of it,
/// <paramref name="Behind"/> how many decrees it lacked then; <paramref name="Trouble"/> why it can't write and so
/// doesn't vote.
/// </summary>
internal sealed record SeatReport(
    string Seat,
    int Silo,
    string Endpoint,
    string Role,
    long AnsweredMs,
    ulong Behind,
    string Trouble
);

/// <summary>
/// Shards by state; <paramref name="Learning"/>: of those served, in which a silo is learning;
/// <paramref name="Incomplete"/>: in use, with fewer copies than asked for.
/// </summary>
internal sealed record ShardsReport(int Ring, int Served, int Unassigned, int Lost, int Learning, int Incomplete);

/// <summary>
/// A silo in <see cref="ClusterReport"/>; its state is up, silent (a member that hasn't been heard of for
/// <paramref name="SilentSeconds"/>, which is 0 for those that are heard), draining or left.
/// <paramref name="ShardsAlone"/>: those in use of which it has the only copy.
/// </summary>
internal sealed record SiloReport(
    int Id,
    string Name,
    string State,
    string Incarnation,
    string Endpoint,
    string Http,
    string SharedMemory,
    string HostId,
    string Mac,
    string Label,
    bool Council,
    long CapacityBytes,
    long ChargedBytes,
    long ToDropBytes,
    int Shards,
    int ShardsInUse,
    double SilentSeconds,
    int ShardsLearning,
    int ShardsAlone
)
{
    /// <summary>
    /// Bytes that its pages, page tables and records take, where it was asked; also those of sparse segments, which are
    /// allocated nowhere.
    /// </summary>
    public long? UsedBytes { get; init; }

    /// <summary>
    /// Where it was asked: require (it serves nobody without a key), accept (also who has none), none (there are no
    /// keys).
    /// </summary>
    public string? Security { get; init; }

    /// <summary>Its product version; null while that is not known.</summary>
    public string? Version { get; init; }

    /// <summary>Bytes that its pages of files and sparse segments take; allocations cannot have them.</summary>
    public long SparseBytes { get; init; }

    /// <summary>The part of <see cref="CapacityBytes"/> that it offers now.</summary>
    public long OfferedBytes
    {
        get => LimitedBy is null ? CapacityBytes : field;
        init;
    }

    /// <summary>Why it offers less than its capacity: operator or machine; null if it offers all.</summary>
    public string? LimitedBy { get; init; }

    /// <summary>Whether it holds more than it offers, and no other silo can take the excess.</summary>
    public bool ShrinkStuck { get; init; }

    /// <summary>By how many milliseconds it has lately answered later than it can; 0 unless it is slow.</summary>
    public int SlowMs { get; init; }

    /// <summary>How many of its DPDK ports have no link.</summary>
    public int DpdkLinksDown { get; init; }

    /// <summary>How many programs report that they cannot reach it over DPDK.</summary>
    public int DpdkFallbacks { get; init; }

    /// <summary>Its control plane; null while that is not known.</summary>
    public SiloPlaneReport? Plane { get; init; }

    /// <summary>Whether the council has given its shards to other silos, and does not only miss it.</summary>
    internal bool IsMarkedDead { get; init; }

    /// <summary>The council never marks a silo dead whose shards have no other copies, so time counts too.</summary>
    internal bool IsDead => IsMarkedDead || SilentSeconds >= Core.Council.Absences.DeadAfterSeconds;
}

/// <summary>What /health says: this silo, and which others the council doesn't hear.</summary>
internal sealed record HealthReport(bool Ready, string Trouble, IReadOnlyList<SilentSiloReport> Silent);

/// <summary>A silo that is not heard.</summary>
internal sealed record SilentSiloReport(int Id, string Name, double SilentSeconds);

/// <summary>
/// A segment in <c>rum segment list --json</c>; its silo is the one that holds its first extent, 0 for none.
/// </summary>
internal sealed record SegmentReport(
    ulong Id,
    string Key,
    long SizeBytes,
    bool Pinned,
    bool Sparse,
    int Copies,
    ulong Owner,
    ulong Writer,
    int Readers,
    long ChargedBytes,
    int Silo
)
{
    /// <summary>The segment's name; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Name { get; init; }

    /// <summary>segment, dictionary, file store, disk or map; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kind { get; init; }

    /// <summary>Its tenant's name; null if there is none or it is withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Tenant { get; init; }

    /// <summary>When it was created, Unix time in milliseconds; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? CreatedTimeMs { get; init; }

    /// <summary>published, or superseded if only its readers keep it; null for an ordinary segment.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Version { get; init; }
}

/// <summary>A segment, as <c>rum segment show --json</c> prints it.</summary>
internal sealed record SegmentDetailsReport(
    SegmentReport Segment,
    ulong Token,
    int FirstShard,
    IReadOnlyList<SegmentPlaceReport> Places
);

/// <summary>Extents of a segment on a silo; silo 0: on none, they are lost.</summary>
internal sealed record SegmentPlaceReport(int Silo, long Extents, long Bytes);

/// <summary>A session in <c>rum session list --json</c>.</summary>
internal sealed record SessionReport(
    ulong Id,
    string Tenant,
    string Client,
    int LeaseMs,
    long AnonymousBytes,
    int Segments
)
{
    /// <summary>Since nothing was heard of it, where its lease is over and it is kept all the same; else 0.</summary>
    public double SilentSeconds { get; init; }

    /// <summary>The program's machine; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    /// <summary>The user that runs it; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? User { get; init; }

    /// <summary>Its RUM_LABEL; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Label { get; init; }
}

/// <summary>
/// A silo's counters, as /stats and <c>rum stats --json</c> print them: dotted names, units where not counts.
/// </summary>
internal sealed record StatsReport(string Silo, IReadOnlyDictionary<string, long> Counters);

/// <summary>
/// A snapshot in <c>rum snapshot list --json</c>; its state is cutting, saving, complete or failed.
/// <paramref name="HeldMs"/>: how long writes were not acknowledged for it.
/// </summary>
internal sealed record SnapshotReport(
    ulong Id,
    string Name,
    long TimeMs,
    string State,
    string Reason,
    int Segments,
    long SegmentBytes,
    long StoredBytes,
    int LostShards,
    IReadOnlyList<SnapshotPartReport> Parts,
    double HeldMs
);

/// <summary>A silo's part of a snapshot.</summary>
internal sealed record SnapshotPartReport(int Silo, string Name, int Shards, bool Saved, long Pages, long Bytes);

/// <summary>What <c>rum snapshot restore --json</c> did.</summary>
internal sealed record RestoreReport(
    string Snapshot,
    int Segments,
    long SegmentBytes,
    long Pages,
    IReadOnlyList<LostExtentReport> Lost
)
{
    /// <summary>The segments that came from an earlier snapshot, because this one does not hold all of them.</summary>
    public IReadOnlyList<SegmentRecoveryReport> FromEarlier { get; init; } = [];
}

/// <summary>An extent that came back as lost.</summary>
internal sealed record LostExtentReport(string Key, long Extent)
{
    /// <summary>The segment's name; null if it is unknown or withheld.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Name { get; init; }
}

/// <summary>A point that <c>rum doctor</c> looked at; its state is good, note or bad, its fixes are commands.</summary>
internal sealed record CheckReport(string Point, string State, string Found, IReadOnlyList<string> Fixes);

/// <summary>The answer of a command that changed something.</summary>
internal sealed record DoneReport(string Done, string Detail);

/// <summary>Serializers of the reports, generated at build time.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(ClusterReport))]
[JsonSerializable(typeof(IReadOnlyList<SegmentReport>))]
[JsonSerializable(typeof(SegmentDetailsReport))]
[JsonSerializable(typeof(IReadOnlyList<SessionReport>))]
[JsonSerializable(typeof(HealthReport))]
[JsonSerializable(typeof(StatsReport))]
[JsonSerializable(typeof(IReadOnlyList<StatsReport>))]
[JsonSerializable(typeof(IReadOnlyList<SnapshotReport>))]
[JsonSerializable(typeof(SnapshotReport))]
[JsonSerializable(typeof(RestoreReport))]
[JsonSerializable(typeof(IReadOnlyList<CheckReport>))]
[JsonSerializable(typeof(DoneReport))]
[JsonSerializable(typeof(PlaneReport))]
[JsonSerializable(typeof(LocalReport))]
[JsonSerializable(typeof(OverviewReport))]
[JsonSerializable(typeof(RingReport))]
[JsonSerializable(typeof(SegmentPageReport))]
[JsonSerializable(typeof(SessionPageReport))]
internal sealed partial class ReportJson : JsonSerializerContext;
