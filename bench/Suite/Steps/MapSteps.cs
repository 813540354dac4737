using System.Net;
using System.Text.Json;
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

    private static readonly string[] EvictionFigures =
    [
        .. from phase in (string[])["100", "300", "1000", "3000", "10000", "30000", "100000", "mean"]
        from cache in (string[])["redis.hits", "hits"]
        select $"eviction.{cache}.{phase}",
        "eviction.size",
        "eviction.written",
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
                Missing = MissingRedis,
            },
            new(EvictionFigures, FreeOnly, 1, MeasureEviction)
            {
                Of = static name =>
                    name.Split('.') switch
                    {
                        [_, "hits", var phase] => $"eviction.redis.hits.{phase}",
                        [_, "written"] => "eviction.size",
                        _ => null,
                    },
                OnlyByName = true,
                Missing = MissingRedis,
            },
        ];

    private static string? MissingRedis() =>
        OnPath("redis-server") ? null : "redis-server is not installed (apt-get install redis-server)";

    private static Dictionary<string, Sample> Measure(BenchContext context, BenchLayout layout) =>
        Run(context, layout, context.Server("redis", layout), ["--port", Text(FreePorts.Tcp(1)[0])]);

    private static Dictionary<string, Sample> MeasureEviction(BenchContext context, BenchLayout layout)
    {
        using BenchServer redis = context.StartServer("redis");
        return Run(context, layout, redis, ["--eviction", "true"]);
    }

    private static Dictionary<string, Sample> Run(
        BenchContext context,
        BenchLayout layout,
        BenchServer redis,
        string[] options
    )
    {
        using BenchCluster silo = BenchCluster.Start(1, "auto", layout.ServerCpu(), plane: "orleans");
        IPEndPoint map = IPEndPoint.Parse(silo.Endpoint(0));
        map.Port += OrleansSettings.MapOffset;
        return context
            .RunProgram(
                context.Server("rum-map-bench"),
                ["--map", $"{map}", "--redis", $"127.0.0.1:{redis.Port}", .. options]
            )
            .ToDictionary(
                static line => line.GetProperty("name").GetString()!,
                static line =>
                    BenchContext.ToSample(line) with
                    {
                        Mib = Find(line, "mib"),
                        Percent = Find(line, "percent"),
                    }
            );

        static double? Find(JsonElement line, string name) =>
            line.TryGetProperty(name, out JsonElement value) ? value.GetDouble() : null;
    }
}
