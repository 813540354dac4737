using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.FastPath.Keys;
using Rum.Silo.Council;

namespace Rum.Silo.Reporting;

/// <summary>From the council's answers to reports.</summary>
internal static class ReportMapper
{
    /// <summary>How settings and reports call it.</summary>
    public static string NameOf(SealRule security) =>
        security switch
        {
            SealRule.Require => "require",
            SealRule.Accept => "accept",
            _ => "none",
        };

    /// <summary>The cluster.</summary>
    public static ClusterReport Report(ClusterStatus status)
    {
        ClusterReport cluster = Map(status);
        return cluster with
        {
            CopiesObstacle = status.CopiesObstacle.Length > 0 ? status.CopiesObstacle : null,
            CapacityBytes = cluster.Running.Sum(static it => it.OfferedBytes),
            ChargedBytes = cluster.Running.Sum(static it => it.ChargedBytes),
            Warnings = [.. cluster.Warnings, .. PlaneReports.Warnings(cluster)],
        };
    }

    private static ClusterReport Map(ClusterStatus status) =>
        new(
            status.ClusterId.ToString(),
            status.Generation,
            status.Decree,
            new ShardsReport(
                status.RingShards,
                status.Served,
                status.Unassigned,
                status.Lost,
                status.Learning,
                status.Incomplete
            ),
            status.Copies,
            status.Sessions,
            status.Segments,
            CapacityBytes: 0,
            ChargedBytes: 0,
            new Survival(status).Describe(),
            [
                .. status.Members.Select(member =>
                    Report(member, status.Details.Silos.GetValueOrDefault(member.Member.Id)) with
                    {
                        SlowMs = member is { SilentMs: 0, ShardsInUse: > 0 }
                            ? status.Details.Slow.GetValueOrDefault(member.Member.Id)
                            : 0,
                    }
                ),
            ],
            [.. status.Council.Select(seat => Report(seat, status.Decree))],
            status.Snapshot is { } making ? Report(making) : null,
            status.LastSnapshot is { } last ? Report(last) : null,
            status.AcrossRacks
        )
        {
            Tenants =
            [
                .. status.Tenants.Select(static tenant => new TenantReport(
                    tenant.Tenant,
                    Report(tenant.Limits),
                    Report(tenant.Used)
                )),
            ],
            Recovery = status.Details.Recovery is { } recovery ? RecoveryReports.Of(recovery) : null,
            Plane = PlaneReports.Of(status.Details),
            Warnings = [.. new Survival(status).Warnings()],
            RootKeys = ReportsOf(status).Select(static facts => facts.RootKeys).DefaultIfEmpty().Max(),
            OldKeyUsers =
            [
                .. ReportsOf(status)
                    .SelectMany(static facts => facts.OldKeyUsers)
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ],
        };

    /// <summary>A quota, or what of it is used.</summary>
    public static QuotaReport Report(Quota quota)
    {
        return new QuotaReport(Limit(quota.Bytes), Limit(quota.Sessions), Limit(quota.Segments));

        static long? Limit(long of) => of == Quota.None ? null : of;
    }

    /// <summary>This silo's health, and that of the others as the council sees them.</summary>
    public static HealthReport Report(bool ready, string trouble, ClusterStatus? status) =>
        new(
            ready,
            trouble,
            [
                .. (status?.Members ?? [])
                    .Where(m => SilentSeconds(m) > 0)
                    .Select(m => new SilentSiloReport(m.Member.Id.Value, m.Member.Name, SilentSeconds(m))),
            ]
        );

    /// <summary>A segment, as of a view.</summary>
    public static SegmentReport Report(SegmentInfo info, ClusterView view) =>
        new(
            info.Id.Value,
            info.Key == UInt128.Zero ? "" : new SegmentKey(info.Key).ToString(),
            info.Size,
            info.Flags.HasFlag(SegmentFlags.Pinned),
            info.Flags.HasFlag(SegmentFlags.Sparse),
            info.Copies,
            info.Owner.Value,
            info.Writer.Value,
            info.Readers,
            info.Charged * info.Copies,
            view.FindShard(info.FirstShard.Value)?.Replicas is [{ } home, ..] ? home.Silo.Value : 0
        )
        {
            Name = info.Tag?.KnownName,
            Kind = info.Tag?.KindText,
            Version = VersionFlags.TextOf(info.Flags),
            Tenant = info.Tenant.Length > 0 ? info.Tenant : null,
            CreatedTimeMs = info.Tag?.CreatedMs > 0 ? info.Tag.CreatedMs : null,
        };

    /// <summary>A segment, closely looked at.</summary>
    public static SegmentDetailsReport Report(SegmentDetails details, ClusterView view) =>
        new(
            Report(details.Info, view),
            details.Token,
            details.FirstShard.Value,
            [.. details.Places.Select(p => new SegmentPlaceReport(p.Silo.Value, p.Extents, p.Bytes))]
        );

    /// <summary>A snapshot.</summary>
    public static SnapshotReport Report(SnapshotInfo info) =>
        new(
            info.Id,
            info.Name,
            info.TimeMs,
            info.IsIncomplete ? "incomplete" : info.State.ToString().ToLowerInvariant(),
            info.Reason,
            info.Segments,
            info.SegmentBytes,
            info.Parts.Sum(static part => part.Bytes),
            info.LostShards,
            [
                .. info.Parts.Select(static part => new SnapshotPartReport(
                    part.Silo.Value,
                    part.Name,
                    part.Shards,
                    part.Saved,
                    part.Pages,
                    part.Bytes
                )),
            ],
            info.HeldUs / 1000.0
        );

    /// <summary>Times of a histogram, empty buckets left out.</summary>
    public static IReadOnlyList<TimesReport> Report(TimeHistogram times)
    {
        long[] counts = times.Snapshot();
        return
        [
            .. from bucket in Enumerable.Range(0, counts.Length)
            where counts[bucket] > 0
            select new TimesReport(TimeHistogram.LowerNs(bucket), TimeHistogram.LowerNs(bucket + 1), counts[bucket]),
        ];
    }

    /// <summary>Something that the council decided or noticed.</summary>
    public static EventReport Report(JournalEntry entry) =>
        new(entry.Number, entry.At.ToUnixTimeMilliseconds(), entry.Decree, entry.Kind, entry.Text);

    /// <summary>The ring.</summary>
    public static RingReport Ring(ClusterView view, int ringShards) =>
        new(
            view.Decree,
            ringShards,
            [
                .. view
                    .Shards.Take(ringShards)
                    .Select(shard =>
                        shard.State switch
                        {
                            ShardState.Lost => -1,
                            ShardState.Served when shard.Replicas.Count > 0 => shard.Replicas[0].Silo.Value,
                            _ => 0,
                        }
                    ),
            ]
        );

    /// <summary>What a silo says of itself, for those who look at the whole cluster.</summary>
    public static LiveReport Live(int silo, LocalReport local) =>
        new(
            silo,
            "",
            local.AtMs,
            Counter(local, "rum.silo.pages"),
            Counter(local, "rum.silo.memory.resident"),
            Counter(local, "rum.silo.pages.read"),
            Counter(local, "rum.silo.pages.written"),
            local.Service
        );

    /// <summary>A session.</summary>
    public static SessionReport Report(SessionInfo session) =>
        new(session.Id.Value, session.Tenant, session.ClientName, session.LeaseMs, session.Anonymous, session.Segments);

    private static IEnumerable<SiloFacts> ReportsOf(ClusterStatus status) =>
        status
            .Members.Where(static silo => silo.Member.State != MemberState.Left && silo.SilentMs == 0)
            .Select(silo => status.Details.Silos.GetValueOrDefault(silo.Member.Id))
            .OfType<SiloFacts>();

    private static long Counter(LocalReport local, string name) =>
        local.Counters.TryGetValue(name, out long value) ? value : 0;

    private static SiloReport Report(MemberStatus status, SiloFacts? facts)
    {
        Member silo = status.Member;
        double silent = SilentSeconds(status);
        return new SiloReport(
            silo.Id.Value,
            silo.Name,
            StateOf(status),
            silo.Incarnation.ToString(),
            silo.Endpoint,
            silo.Http,
            silo.SharedMemory,
            silo.HostId,
            silo.Mac,
            silo.Label,
            silo.Council,
            silo.Capacity,
            status.Charged,
            status.ToDrop,
            status.Shards,
            status.ShardsInUse,
            silent,
            status.Learning,
            status.Alone
        )
        {
            Version = facts?.Version,
            OfferedBytes = status.Offered,
            LimitedBy =
                status.Offered == silo.Capacity ? null
                : status.Offered == status.Offer.Limit ? OfferReports.ByOperator
                : OfferReports.ByMachine,
            ShrinkStuck = status.Offer.IsStuck,
            IsMarkedDead = silo.State == MemberState.Silent,
            DpdkLinksDown = facts?.DpdkLinksDown ?? 0,
            DpdkFallbacks = facts?.DpdkFallbacks ?? 0,
            Plane = silo.State == MemberState.Left ? null : PlaneReports.Of(facts?.Plane),
            SparseBytes = silo.State == MemberState.Left ? 0 : facts?.SparseBytes ?? 0,
        };
    }

    /// <summary>How long a member that the leader counts as silent has been so; 0 for any other.</summary>
    private static double SilentSeconds(MemberStatus status) =>
        status.Member.State != MemberState.Left && status.SilentMs > 0
            ? Math.Max(0.1, Math.Round(status.SilentMs / 1000.0, 1))
            : 0;

    private static SeatReport Report(SeatStatus seat, ulong decree) =>
        new(
            seat.Seat.Seat.ToString("x16"),
            seat.Seat.Silo.Value,
            seat.Seat.Endpoint,
            seat.Leads ? "leader"
                : seat.Seat.Seated ? "member"
                : "candidate",
            seat.SilentMs,
            decree > seat.Decree ? decree - seat.Decree : 0,
            seat.Trouble
        );

    /// <summary>What the end of a silo would cost now, for a person; empty: nothing but time.</summary>
    public static string CostOfEnd(ClusterStatus status, MemberStatus silo) => new Survival(status).CostOfEnd(silo);

    private static string StateOf(MemberStatus status) =>
        status.Member.State switch
        {
            MemberState.Left => "left",
            _ when status.IsUnresponsive => "silent",
            MemberState.Draining => "draining",
            _ => "up",
        };
}
