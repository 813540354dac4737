using Rum.Silo.Usage;
using Labels = (string Name, string Value)[];

namespace Rum.Silo.Reporting;

/// <summary>The leader's report on the use of memory, as gauges. Each list ends with a series for the rest.</summary>
internal static class UsageMetrics
{
    /// <summary>So many tenants, programs and named data have series of their own.</summary>
    public const int RowsMax = 100;

    private static readonly Labels Rest = [("rest", "true")];
    private static readonly Metric Tenant = Gauge("tenant", "By", "Memory that a tenant holds"),
        Quota = Gauge("tenant.quota", "By", "A tenant's quota"),
        QuotaUsed = Gauge("tenant.quota.used", "By", "Memory that counts against a tenant's quota"),
        Data = Gauge("data", "By", "Memory that a named segment or a map holds"),
        Program = Gauge("program", "By", "Anonymous memory that a program holds"),
        Other = Gauge("other", "By", "Memory that is being freed, or not attributed to a sparse segment");

    private static readonly (Metric Metric, Func<PagingUsage, long> Read)[] Paging =
    [
        (Gauge("program.local", "By", "Local memory that a program's pages take"), it => it.LocalBytes),
        (Gauge("program.local.limit", "By", "Local memory that they may take"), it => it.LocalLimitBytes),
        (Gauge("program.wait.percent", "%", "Share of time that a program waits for faults"), it => it.WaitPercent),
        (Gauge("program.fault.p50", "ns", "Median fault latency"), it => it.FaultP50Ns),
        (Gauge("program.fault.p99", "ns", "99th percentile of fault latency"), it => it.FaultP99Ns),
        (Gauge("program.read.bytes.per.second", "By/s", "Traffic from the silos"), it => it.ReadBytesPerSecond),
        (Gauge("program.written.bytes.per.second", "By/s", "Traffic to the silos"), it => it.WrittenBytesPerSecond),
        (Gauge("program.faults.per.second", "{fault}/s", "Page faults"), it => it.FaultsPerSecond),
        (Estimate("1.5"), it => it.FaultsWithHalfMore),
        (Estimate("2"), it => it.FaultsWithTwice),
    ];

    public static IEnumerable<(Metric Metric, long Value)> Of(UsageReport usage) =>
        [
            .. usage.Tenants.SelectMany(Of),
            .. usage.Programs.SelectMany(Of),
            .. usage.Data.Select(Of),
            (Tenant with { Labels = Rest }, usage.OtherTenants.Bytes),
            (Program with { Labels = Rest }, usage.OtherPrograms.Bytes),
            (Data with { Labels = Rest }, usage.OtherData.Bytes),
            (Other, usage.Memory.OtherBytes),
        ];

    private static IEnumerable<(Metric, long)> Of(TenantUsage it)
    {
        Labels labels = [("tenant", it.Name)];
        yield return (Tenant with { Labels = labels }, it.Bytes);
        if (it is not { QuotaBytes: { } quota, QuotaUsedBytes: { } used })
            yield break;
        yield return (Quota with { Labels = labels }, quota);
        yield return (QuotaUsed with { Labels = labels }, used);
    }

    private static IEnumerable<(Metric, long)> Of(ProgramUsage it)
    {
        Labels labels =
        [
            ("program", it.Name),
            ("label", it.Label),
            ("host", it.Host),
            ("user", it.User),
            ("tenant", it.Tenant),
            ("session", $"{it.Session}"),
        ];
        yield return (Program with { Labels = labels }, it.Bytes);
        if (it.Paging is not { } paging)
            yield break;
        labels = [.. labels, ("transport", paging.Transport)];
        foreach ((Metric metric, Func<PagingUsage, long> read) in Paging)
            yield return (metric with { Labels = labels }, read(paging));
    }

    private static (Metric, long) Of(DataUsage it)
    {
        Labels labels = [("name", it.Name), ("kind", it.Kind), ("tenant", it.Tenant), ("segment", $"{it.Segment}")];
        return (Data with { Labels = labels }, it.Bytes);
    }

    private static Metric Estimate(string factor) =>
        Gauge("program.estimated.faults.per.second", "{fault}/s", "Page faults with more local memory") with
        {
            Label = "factor",
            LabelValue = factor,
        };

    private static Metric Gauge(string name, string unit, string help) =>
        new($"rum.usage.{name}", unit, help, IsCounter: false);
}
