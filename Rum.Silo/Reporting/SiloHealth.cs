using Rum.Core.Configuration;

namespace Rum.Silo.Reporting;

/// <summary>A silo's row in the dashboards.</summary>
/// <param name="Condition">dead, slow, draining, shrinking, repairing, filling, up or left.</param>
/// <param name="ShardsLeft">The shards that it has yet to hand over or to receive.</param>
internal sealed record SiloHealth(
    int Id,
    string Name,
    string Condition,
    string Detail,
    int ShardsLeft,
    long OfferedBytes,
    long ChargedBytes
)
{
    private static readonly string[] s_order =
    [
        "dead",
        "slow",
        "draining",
        "shrinking",
        "repairing",
        "filling",
        "up",
        "left",
    ];

    public static SiloHealth[] Of(ClusterReport cluster) =>
        [
            .. cluster
                .Silos.Select(it => Of(cluster, it))
                .OrderBy(static it => Array.IndexOf(s_order, it.Condition))
                .ThenBy(static it => it.Name, StringComparer.Ordinal),
        ];

    private static SiloHealth Of(ClusterReport cluster, SiloReport silo)
    {
        long held = silo.ChargedBytes - silo.ToDropBytes + silo.SparseBytes;
        (string condition, string detail, int left) = silo switch
        {
            { State: "left" } => ("left", "stopped or removed", 0),
            { State: "silent" } => (
                silo.IsDead ? "dead" : "slow",
                (silo.SilentSeconds > 0 ? $"no heartbeat for {Duration(silo.SilentSeconds)}" : "marked dead")
                    + (silo.ShardsAlone > 0 ? $"; only copy of {Shards(silo.ShardsAlone)}" : ""),
                0
            ),
            { State: "up", SlowMs: > 0 } => ("slow", $"answers {silo.SlowMs} ms late", 0),
            { State: "draining", ShardsInUse: 0 } => ("draining", "all pages have moved", 0),
            { State: "draining" } => (
                "draining",
                $"{Shards(silo.ShardsInUse)} ({ByteSize.Format(held)}) to move"
                    + (Problems.Drain(cluster, silo).Length > 0 ? "; stuck" : ""),
                silo.ShardsInUse
            ),
            _ when OfferReports.Excess(silo) > 0 => ("shrinking", OfferReports.Describe(silo), 0),
            { ShardsLearning: > 0 } => (
                cluster.Shards.Incomplete > 0 ? "repairing" : "filling",
                $"{Shards(silo.ShardsLearning)} to receive",
                silo.ShardsLearning
            ),
            _ => ("up", OfferReports.Describe(silo), 0),
        };
        return new(silo.Id, silo.Name, condition, detail, left, silo.OfferedBytes, silo.ChargedBytes);
    }

    private static string Shards(int count) => count == 1 ? "1 shard" : $"{count} shards";

    private static string Duration(double seconds) =>
        seconds < 120 ? $"{seconds:0} s"
        : seconds < 7200 ? $"{seconds / 60:0} min"
        : $"{seconds / 3600:0} h";
}
