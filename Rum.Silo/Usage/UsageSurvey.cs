using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Usage;

/// <summary>What the leader knew at one moment. It is a copy, so reports are made outside the council's turn.</summary>
internal sealed class UsageSurvey(Holdings held, long nowNs)
{
    private const int DetailSegmentsMax = 8;

    /// <summary>The statistics of heartbeats that bypassed the grains.</summary>
    public Dictionary<SessionId, ProgramTrack> Tracks { get; init; } = [];

    public Dictionary<SessionId, SessionStanding> Unresponsive { get; init; } = [];

    /// <summary>Whether the leader leaves the lifecycle to the grains.</summary>
    public bool GrainsHost { get; init; }

    /// <summary>The bytes that silos store of sparse segments, as far as they have listed them.</summary>
    public Dictionary<SegmentId, long> Sparse { get; init; } = [];

    /// <summary>The bytes of all sparse segments.</summary>
    public long SparseBytes { get; init; }

    /// <summary>What silos last reported of map partitions, and which silo, by segment.</summary>
    public Dictionary<ulong, (PartitionCounts, Incarnation)> Partitions { get; init; } = [];

    public IReadOnlyList<UsageEvent> Events { get; init; } = [];

    /// <summary>The part that a tenant may see. The events name other tenants, and are left out.</summary>
    public UsageSurvey Of(KeyOwner tenant, IReadOnlyList<TenantStatus> quota) =>
        new(held.Of(tenant, quota), nowNs)
        {
            Tracks = Tracks,
            Unresponsive = Unresponsive,
            GrainsHost = GrainsHost,
            Sparse = Sparse,
            Partitions = Partitions,
        };

    public UsageReport Report(GetUsage asked, IReadOnlyDictionary<SessionId, WatchedProgram>? grains = null)
    {
        int rows = Math.Clamp(asked.Rows, 1, GetUsage.RowsMax);
        var search = new UsageSearch(asked.Search, asked.WithNames);
        ProgramUsage[] programs = [.. WithHealth(Programs(asked.WithNames, grains))];
        ProgramUsage[] found = [.. programs.Where(search.Matches)];
        ProgramUsage[] listed = Choose(found, rows, asked.After);
        var named = held.Segments.Where(static it => it.Key != UInt128.Zero).ToLookup(RowOf);
        var sessions = held.Sessions.ToDictionary(static it => it.Id.Value);
        var matches = named.Where(parts => parts.Any(search.Matches)).ToArray();
        DataUsage[] data =
        [
            .. matches
                .OrderByDescending(parts => parts.Sum(BytesOf))
                .Take(rows)
                .Select(parts => Describe([.. parts], sessions, asked.WithNames)),
        ];
        var unused = named
            .Where(static parts => parts.All(static it => it.Users.Length == 0))
            .MaxBy(parts => parts.Sum(BytesOf));
        var byHealth = named.ToLookup(static parts => parts.Max(static it => it.Health));
        TenantUsage[] tenants = [.. Tenants().OrderByDescending(static it => it.Bytes)];
        MemoryParts memory = Sum(tenants);
        return new UsageReport(
            asked.WithNames,
            memory,
            [.. tenants.Take(rows)],
            new(Math.Max(tenants.Length - rows, 0), tenants.Skip(rows).Sum(static it => it.Bytes)),
            listed,
            new(found.Length - listed.Length, found.Sum(static it => it.Bytes) - listed.Sum(static it => it.Bytes)),
            data,
            new(
                matches.Length - data.Length,
                matches.Sum(parts => parts.Sum(BytesOf)) - data.Sum(static it => it.Bytes)
            ),
            unused is null ? null : Describe([.. unused], sessions, asked.WithNames),
            Detail(Array.Find(programs, it => it.Session == asked.Program.Value) ?? listed.MaxBy(WaitOf)),
            asked.WithNames ? Events : []
        )
        {
            Affected = [.. Impact.Of(programs, byHealth, parts => Describe([.. parts], sessions, asked.WithNames))],
        };
    }

    private static int WaitOf(ProgramUsage program) => program.Paging?.WaitPercent ?? 0;

    // A small program that is slow must not drop off the list.
    private static ProgramUsage[] Choose(ProgramUsage[] programs, int rows, SessionId? after)
    {
        if (after is { Value: var last })
            return [.. programs.Where(it => it.Session > last).OrderBy(static it => it.Session).Take(rows)];
        var slowest = programs.Where(static it => WaitOf(it) > 0).OrderByDescending(WaitOf).Take((rows + 1) / 2);
        var largest = programs.OrderByDescending(static it => (it.Bytes, it.OpenBytes));
        return [.. slowest.Union(largest).Take(rows).OrderByDescending(static it => it.Bytes)];
    }

    // The partitions of a map share a row, and so do the versions of a name.
    private static (string Tenant, string Map, UInt128 Key) RowOf(HeldSegment segment) =>
        segment.Tag is { Kind: SegmentKind.Map, Name.Length: > 0 } tag
            ? (segment.Tenant, tag.DataName, default)
            : (segment.Tenant, "", segment.Key);

    private static bool IsSuperseded(HeldSegment segment) => (segment.Flags & VersionFlags.Superseded) != 0;

    private long BytesOf(HeldSegment segment) => segment.Bytes + Sparse.GetValueOrDefault(segment.Id);

    private IEnumerable<ProgramUsage> WithHealth(IEnumerable<ProgramUsage> programs)
    {
        var health = held
            .Segments.Where(static it => it.Health != DataHealth.Whole)
            .SelectMany(static it => it.Users.Append(it.Owner.Value), static (it, user) => (User: user, it.Health))
            .ToLookup(static it => it.User, static it => it.Health);
        return programs.Select(it =>
            health.Contains(it.Session) ? it with { Health = Impact.NameOf(health[it.Session].Max()) } : it
        );
    }

    private MemoryParts Sum(TenantUsage[] tenants)
    {
        long programs = tenants.Sum(static it => it.ProgramBytes);
        long data = tenants.Sum(static it => it.DataBytes);
        // Silos report their total and their segments at different times.
        long sparse = Math.Max(SparseBytes, held.Segments.Sum(it => Sparse.GetValueOrDefault(it.Id)));
        return new(held.Capacity, held.Charged, sparse, programs, data, held.Charged + sparse - programs - data);
    }

    private IEnumerable<TenantUsage> Tenants()
    {
        var bytes = held
            .Segments.AggregateBy(
                static it => (it.Tenant, Named: it.Key != UInt128.Zero),
                0L,
                (sum, it) => sum + BytesOf(it)
            )
            .ToDictionary();
        var quotas = held.Quotas.Where(static it => it.Limits.Bytes != Quota.None).ToLookup(static it => it.Tenant);
        return from name in bytes.Keys.Select(static it => it.Tenant).Union(quotas.Select(static it => it.Key))
            let quota = quotas[name].FirstOrDefault()
            select new TenantUsage(
                name,
                bytes.GetValueOrDefault((name, false)),
                bytes.GetValueOrDefault((name, true)),
                quota?.Limits.Bytes,
                quota?.Used.Bytes
            );
    }

    private IEnumerable<ProgramUsage> Programs(bool withNames, IReadOnlyDictionary<SessionId, WatchedProgram>? grains)
    {
        var owned = held.Segments.AggregateBy(static it => it.Owner, 0L, (sum, it) => sum + BytesOf(it)).ToDictionary();
        var open = held
            .Segments.SelectMany(static it => it.Users, (it, user) => (User: user, Bytes: BytesOf(it)))
            .ToLookup(static it => it.User, static it => it.Bytes);
        return from session in held.Sessions
            where !session.ServesMaps || owned.ContainsKey(session.Id)
            let grain = grains?.GetValueOrDefault(session.Id)
            let own = Tracks.GetValueOrDefault(session.Id)
            let track = grain?.Track?.OrNewer(own) ?? own
            let isActive = !Unresponsive.ContainsKey(session.Id)
            let identity = withNames ? track?.Identity : null
            select new ProgramUsage(
                UserText.Printable(session.ClientName),
                identity?.Label ?? "",
                identity?.Host ?? "",
                identity?.User ?? "",
                session.Tenant,
                session.Id.Value,
                owned.GetValueOrDefault(session.Id),
                open[session.Id.Value].Sum(),
                Unresponsive.GetValueOrDefault(session.Id).SilentMs / 1000,
                isActive ? track?.PagingAt(nowNs) : null
            )
            {
                State = isActive ? "active" : "unresponsive",
                FreedInSeconds = isActive ? null : (Unresponsive[session.Id].ExpiresInMs + 999) / 1000,
                WatchedBy = GrainsHost && grain is not null ? "grain" : "leader",
                GrainSilo = grain?.Silo ?? "",
            };
    }

    private DataUsage Describe(HeldSegment[] parts, Dictionary<ulong, HeldSession> sessions, bool withNames)
    {
        HeldSegment first = parts.FirstOrDefault(static it => !IsSuperseded(it), parts[0]);
        bool hasVersions = parts.Any(static it => VersionFlags.TextOf(it.Flags) is not null);
        ulong[] users = [.. parts.SelectMany(static it => it.Users).Distinct()];
        return new DataUsage(
            withNames ? UserText.Printable(first.Tag?.DataName ?? "") : "",
            first.Tag?.KindText ?? "segment",
            first.Tenant,
            first.Id.Value,
            new SegmentKey(first.Key).ToString(),
            parts.Sum(BytesOf),
            hasVersions ? first.Size : parts.Sum(static it => it.Size),
            first.Copies,
            first.Tag?.CreatedMs ?? 0,
            users is [var user, ..]
                ? UserText.Printable(sessions.GetValueOrDefault(user).ClientName ?? "another tenant")
                : "",
            users.Length
        )
        {
            Health = Impact.NameOf(parts.Max(static it => it.Health)),
            Segments = [.. parts.Select(static it => $"{it.Id.Value}")],
            Map = MapUsage.Of(parts, Partitions),
            Versions = hasVersions ? parts.Length : 0,
            SupersededBytes = parts.Where(IsSuperseded).Sum(BytesOf),
        };
    }

    private ProgramDetail? Detail(ProgramUsage? program)
    {
        if (program is null)
            return null;
        var session = new SessionId(program.Session);
        var largest = held.Segments.Where(it => it.Owner == session).OrderByDescending(BytesOf).Take(DetailSegmentsMax);
        return new ProgramDetail(
            program,
            Tracks.GetValueOrDefault(session)?.History ?? [],
            [.. largest.Select(static it => new AnonymousUsage(it.Id.Value, it.Size))]
        );
    }
}
