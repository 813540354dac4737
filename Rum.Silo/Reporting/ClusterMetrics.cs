namespace Rum.Silo.Reporting;

/// <summary>
/// What the council's leader says of the whole cluster. Only it does, so that nothing is counted twice.
/// </summary>
internal static class ClusterMetrics
{
    /// <summary>The gauges of a cluster.</summary>
    public static IEnumerable<(Metric Metric, long Value)> Of(ClusterReport cluster)
    {
        foreach (string state in (string[])["up", "silent", "draining"])
            yield return (
                Labelled("rum.cluster.silos", "{silo}", "Silos in the cluster", state),
                cluster.Silos.Count(silo => silo.State == state)
            );
        yield return (
            Labelled("rum.cluster.shards", "{shard}", "Shards in the cluster", "served"),
            cluster.Shards.Served
        );
        yield return (
            Labelled("rum.cluster.shards", "{shard}", "Shards in the cluster", "unassigned"),
            cluster.Shards.Unassigned
        );
        yield return (Labelled("rum.cluster.shards", "{shard}", "Shards in the cluster", "lost"), cluster.Shards.Lost);
        yield return (
            Gauge("rum.cluster.shards.incomplete", "{shard}", "Shards in use with fewer copies than requested"),
            cluster.Shards.Incomplete
        );
        yield return (
            Gauge("rum.cluster.shards.learning", "{shard}", "Shards being re-replicated"),
            cluster.Shards.Learning
        );
        yield return (
            Gauge(
                "rum.cluster.shards.unreachable",
                "{shard}",
                "Shards in use whose only copies are on unresponsive silos"
            ),
            Problems.OutOfReach(cluster)
        );
        yield return (Gauge("rum.cluster.memory.capacity", "By", "Memory that the silos offer"), cluster.CapacityBytes);
        yield return (
            Gauge("rum.cluster.memory.allocated", "By", "Memory allocated, counting every copy"),
            cluster.ChargedBytes
        );
        yield return (
            Gauge("rum.cluster.memory.sparse", "By", "Memory that files and sparse segments take, counting every copy"),
            cluster.Running.Sum(static silo => silo.SparseBytes)
        );
        yield return (
            Gauge("rum.cluster.memory.stuck", "By", "Memory that silos should give back, but no other silo can take"),
            cluster.Silos.Sum(OfferReports.Stuck)
        );
        yield return (
            Gauge("rum.cluster.memory.withheld", "By", "Configured memory that the silos do not offer now"),
            cluster.Silos.Sum(static silo => silo.CapacityBytes - silo.OfferedBytes)
        );
        Metric delay = Gauge("rum.cluster.silo.delay", "ns", "How late each slow silo answers; 0 if none is slow");
        foreach (SiloReport? silo in cluster.Silos.Where(static it => it.SlowMs > 0).DefaultIfEmpty())
            yield return (delay with { Labels = [("silo", silo?.Name ?? "")] }, (silo?.SlowMs ?? 0) * 1_000_000L);
        yield return (Gauge("rum.cluster.segments", "{segment}", "Segments in the cluster"), cluster.Segments);
        yield return (Gauge("rum.cluster.sessions", "{session}", "Open client sessions"), cluster.Sessions);
        foreach ((Metric, long) value in cluster.Recovery is null ? [] : RecoveryReports.Metrics(cluster.Recovery))
            yield return value;
    }

    private static Metric Gauge(string name, string unit, string help) => new(name, unit, help, IsCounter: false);

    private static Metric Labelled(string family, string unit, string help, string state) =>
        Gauge($"{family}.{state}", unit, help) with
        {
            Family = family,
            Label = "state",
            LabelValue = state,
        };
}
