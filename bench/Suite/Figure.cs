using System.Text.Json.Serialization;

namespace Rum.Bench;

/// <summary>A measured figure: the median over its runs. One object a line in <c>rum-bench --json</c>.</summary>
internal sealed record Figure(
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("layout")] string Layout,
    [property: JsonPropertyName("threads")] int Threads,
    [property: JsonPropertyName("p50_us")] double P50Us,
    [property: JsonPropertyName("p99_us")] double P99Us,
    [property: JsonPropertyName("ops_per_s")] double OpsPerSecond,
    [property: JsonPropertyName("ratio")] double? Ratio,
    [property: JsonPropertyName("of")] string? Of,
    [property: JsonPropertyName("steal_pct")] double StealPct,
    [property: JsonPropertyName("foreign_pct")] double ForeignPct,
    [property: JsonPropertyName("runs")] int Runs,
    [property: JsonPropertyName("disturbed")] bool Disturbed
)
{
    /// <summary>The result of a figure that is a size instead of a time or a rate.</summary>
    [JsonInclude]
    [JsonPropertyName("mib")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal double? Mib { get; set; }

    /// <summary>The result of a figure that is a share, such as a hit rate.</summary>
    [JsonInclude]
    [JsonPropertyName("percent")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal double? Percent { get; set; }

    /// <summary>What each finished run of a workload cost.</summary>
    [JsonInclude]
    [JsonPropertyName("counts")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal RunCounts[]? Counts { get; set; }

    /// <summary>Why the figure has no result: one of its runs failed.</summary>
    [JsonInclude]
    [JsonPropertyName("failure")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Failure { get; set; }
}

[JsonSerializable(typeof(Figure))]
internal sealed partial class FigureJson : JsonSerializerContext;
