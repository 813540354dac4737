using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Rum.Bench;

/// <summary>What one run of a workload cost. A count that was not measured is null. Pages have 4 KiB.</summary>
internal sealed record RunCounts
{
    [JsonPropertyName("seconds")]
    public double Seconds { get; init; }

    [JsonPropertyName("machine_cpu_s")]
    public double MachineCpuSeconds { get; init; }

    [JsonPropertyName("waited_pct")]
    public double? WaitedPct { get; init; }

    [JsonPropertyName("faults")]
    public long? Faults { get; init; }

    [JsonPropertyName("pages_in")]
    public long? PagesIn { get; init; }

    [JsonPropertyName("pages_out")]
    public long? PagesOut { get; init; }

    [JsonPropertyName("disk_read_us")]
    public double? DiskReadUs { get; init; }

    [JsonPropertyName("disk_write_us")]
    public double? DiskWriteUs { get; init; }

    /// <summary>Reads the statistics that <c>rum run --stats</c> or the block pager printed, if any.</summary>
    public static RunCounts Parse(string errors)
    {
        return new()
        {
            Faults = Find("faults"),
            PagesIn = Find("pages_fetched"),
            PagesOut = Find("write_backs"),
        };

        long? Find(string name) =>
            Regex.Match(errors, $@"\b{name}[ =]+(\d+)") is { Success: true } found
                ? long.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture)
                : null;
    }
}
