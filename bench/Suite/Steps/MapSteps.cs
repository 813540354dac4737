using System.Net;
using Rum.Silo.Configuration;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>The shared map's cache and grain storage, by turns with Microsoft's providers on redis-server.</summary>
internal static class MapSteps
{
    private const string Prefix = "map.";
    private const string RedisPrefix = "map.redis.";

    private static readonly string[] Figures =
    [
        .. from operation in (string[])["cache.get", "cache.set", "grain.read", "grain.write"]
        from callers in (int[])[1, 64]
        select $"{operation}.{callers}",
    ];

    public static IEnumerable<BenchStep> All() =>
        [
            new(
                [.. Figures.Select(static name => Prefix + name), .. Figures.Select(static name => RedisPrefix + name)],
                FreeOnly,
                1,
                Measure
            )
            {
                Of = static name =>
                    name.StartsWith(RedisPrefix, StringComparison.Ordinal) ? null : RedisPrefix + name[Prefix.Length..],
                RatioOfRates = true,
                Missing = static () =>
                    OnPath("redis-server") ? null : "redis-server is not installed (apt-get install redis-server)",
            },
        ];

    private static Dictionary<string, Sample> Measure(BenchContext context, BenchLayout layout)
    {
        BenchServer redis = context.Server("redis", layout);
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), plane: "orleans");
        IPEndPoint map = IPEndPoint.Parse(silo.Endpoint(0));
        map.Port += OrleansSettings.MapOffset;
        return ByName(
            context.RunProgram(
                context.Server("rum-map-bench"),
                ["--map", $"{map}", "--redis", $"127.0.0.1:{redis.Port}", "--port", Text(FreePorts.Tcp(1)[0])]
            )
        );
    }
}
