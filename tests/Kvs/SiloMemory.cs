using System.Globalization;

namespace Rum.Tests;

/// <summary>What the first silo of a cluster says of its memory.</summary>
internal static class SiloMemory
{
    public static async Task<long> UsedAsync(TestCluster cluster)
    {
        const string name = "rum_silo_memory_used_bytes ";
        (_, string metrics) = await cluster.GetAsync(0, "/metrics");
        return long.Parse(
            metrics.Split('\n').Single(static line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..],
            CultureInfo.InvariantCulture
        );
    }
}
