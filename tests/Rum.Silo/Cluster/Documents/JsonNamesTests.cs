using System.Text.RegularExpressions;
using Rum.Silo.Reporting;
using Rum.Silo.Usage;

namespace Rum.Cluster.Tests.Documents;

/// <summary>The field names of all JSON output: programs read them, so they may be added, never renamed.</summary>
public sealed class JsonNamesTests
{
    private const string Known = """
        CheckReport: point state found fixes
        ClusterReport: cluster_id generation decree shards copies sessions segments capacity_bytes charged_bytes survivable silos council snapshot last_snapshot across_racks tenants copies_obstacle root_keys old_key_users warnings recovery plane
        DoneReport: done detail
        EventReport: number at_ms decree kind text
        HealthReport: ready trouble silent
        LiveReport: silo missing at_ms pages resident_bytes pages_read pages_written service
        LocalReport: silo at_ms leads counters service events uses version security
        LostExtentReport: key extent name
        OverviewReport: here at_ms view_decree cluster live events events_missing problems snapshot_notes
        PlaneReport: name clustering recorded
        QuotaReport: bytes sessions segments
        RecoveryReport: percent lost_counts lost recovered_count recovered power_cut_time_ms snapshot_problems
        RestoreReport: snapshot segments segment_bytes pages lost from_earlier
        RingReport: decree ring_shards shards
        SeatReport: seat silo endpoint role answered_ms behind trouble
        SegmentDetailsReport: segment token first_shard places
        SegmentPageReport: search more segments
        SegmentPlaceReport: silo extents bytes
        SegmentRecoveryReport: id key state snapshot snapshot_time_ms name detail recovered_time_ms
        SegmentReport: id key size_bytes pinned sparse copies owner writer readers charged_bytes silo name kind tenant created_time_ms version
        SessionPageReport: search more sessions
        SessionReport: id tenant client lease_ms anonymous_bytes segments silent_seconds host user label
        ShardsReport: ring served unassigned lost learning incomplete
        SilentSiloReport: id name silent_seconds
        SiloPlaneReport: name clustering orleans_silos trouble
        SiloReport: id name state incarnation endpoint http shared_memory host_id mac label council capacity_bytes charged_bytes to_drop_bytes shards shards_in_use silent_seconds shards_learning shards_alone used_bytes security version sparse_bytes offered_bytes limited_by shrink_stuck slow_ms dpdk_links_down dpdk_fallbacks plane
        SnapshotPartReport: silo name shards saved pages bytes
        SnapshotReport: id name time_ms state reason segments segment_bytes stored_bytes lost_shards parts held_ms
        StatsReport: silo counters
        TenantReport: tenant limits used
        TimesReport: from_ns to_ns count
        UseReport: session segment pages_per_second
        """;

    [Fact]
    public void NamesStay()
    {
        IEnumerable<string> lines = typeof(ReportJson)
            .Assembly.GetTypes()
            .Where(type =>
                type.Namespace == typeof(ReportJson).Namespace && type.Name.EndsWith("Report", StringComparison.Ordinal)
            )
            .OrderBy(type => type.Name, StringComparer.Ordinal)
            .Select(type =>
                $"{type.Name}: {string.Join(' ', ReportJson.Default.GetTypeInfo(type)!.Properties.Select(p => p.Name))}"
            );
        Assert.Equal(Known.Split('\n', StringSplitOptions.TrimEntries), lines);
    }

    [Theory]
    [InlineData("usage.d.ts", "Usage")]
    [InlineData("health.d.ts", "Reporting")]
    public void AReportHasTheNamesOfItsTypeDeclarations(string file, string folder)
    {
        string types = File.ReadAllText(Path.Combine(Repository.Root, "Rum.Silo", "Http", file));
        MatchCollection interfaces = Regex.Matches(types, @"interface (\w+) \{(.*?)\}", RegexOptions.Singleline);
        Assert.NotEmpty(interfaces);
        foreach (Match one in interfaces)
        {
            Type type = typeof(UsageJson).Assembly.GetType($"Rum.Silo.{folder}.{one.Groups[1]}", throwOnError: true)!;
            Assert.Equal(
                Regex.Matches(one.Groups[2].Value, @"(\w+):").Select(static it => it.Groups[1].Value),
                (UsageJson.Default.GetTypeInfo(type) ?? HealthJson.Default.GetTypeInfo(type))!.Properties.Select(
                    static it => it.Name
                )
            );
        }
    }

    /// <summary>The script of /rum is checked against types that say the same.</summary>
    [Fact]
    public void ThePageKnowsTheSameNames()
    {
        string types = File.ReadAllText(Path.Combine(Repository.Root, "Rum.Silo", "Http", "api.d.ts"));
        MatchCollection interfaces = Regex.Matches(types, @"interface (\w+) \{(.*?)\}", RegexOptions.Singleline);
        Assert.NotEmpty(interfaces);
        foreach (Match one in interfaces)
        {
            string line = Known
                .Split('\n', StringSplitOptions.TrimEntries)
                .Single(known => known.StartsWith(one.Groups[1].Value + ": ", StringComparison.Ordinal));
            Assert.Equal(
                line,
                $"{one.Groups[1].Value}: "
                    + string.Join(
                        ' ',
                        Regex.Matches(one.Groups[2].Value, @"(\w+):").Select(static name => name.Groups[1].Value)
                    )
            );
        }
    }
}
