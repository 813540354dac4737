using System.Globalization;

namespace Rum.Tests;

/// <summary>What the first silo of a cluster says of its memory.</summary>
internal static class SiloMemory
{
    public static Task<long> UsedAsync(TestCluster cluster) => ReadAsync(cluster, "rum_silo_memory_used_bytes ");

    /// <summary>What its page tables take of that.</summary>
    public static Task<long> TablesAsync(TestCluster cluster) => ReadAsync(cluster, "rum_silo_memory_tables_bytes ");

    private static async Task<long> ReadAsync(TestCluster cluster, string name)
    {
        // On a busy machine a request can time out while the silo's HTTP server starts.
        string metrics = "";
        await Eventually.Async(
            async () => (metrics = (await cluster.GetAsync(0, "/metrics")).Text).Length > 0,
            "the silo serves its metrics"
        );
        return long.Parse(
            metrics.Split('\n').Single(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..],
            CultureInfo.InvariantCulture
        );
    }
}
