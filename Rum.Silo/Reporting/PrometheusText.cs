using System.Globalization;
using System.Text;

namespace Rum.Silo.Reporting;

/// <summary>
/// Metrics in the text format that Prometheus reads (https://prometheus.io/docs/instrumenting/exposition_formats/),
/// with names as it wants them: base units (seconds, bytes) last, then _total for counters.
/// </summary>
internal static class PrometheusText
{
    /// <summary>The format's media type.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private const double NanosecondsInSecond = 1e9;

    /// <summary>Writes values, each family once.</summary>
    public static string Write(IEnumerable<(Metric Metric, long Value)> values)
    {
        var text = new StringBuilder();
        foreach (
            IGrouping<string, (Metric Metric, long Value)> family in values
                .GroupBy(static value => NameOf(value.Metric))
                .OrderBy(static family => family.Key, StringComparer.Ordinal)
        )
        {
            Metric first = family.First().Metric;
            text.Append("# HELP ")
                .Append(family.Key)
                .Append(' ')
                .Append(
                    first
                        .Help.Replace("\\", "\\\\", StringComparison.Ordinal)
                        .Replace("\n", "\\n", StringComparison.Ordinal)
                )
                .Append('\n');
            text.Append("# TYPE ").Append(family.Key).Append(first.IsCounter ? " counter\n" : " gauge\n");
            foreach ((Metric metric, long value) in family)
            {
                text.Append(family.Key);
                string[] labels = [.. metric.AllLabels.Select(static it => $"{it.Name}=\"{Escaped(it.Value)}\"")];
                if (labels.Length > 0)
                    text.Append('{').AppendJoin(',', labels).Append('}');
                text.Append(' ')
                    .Append(
                        metric.Unit == "ns"
                            ? (value / NanosecondsInSecond).ToString(CultureInfo.InvariantCulture)
                            : value.ToString(CultureInfo.InvariantCulture)
                    )
                    .Append('\n');
            }
        }
        return text.ToString();
    }

    /// <summary>
    /// What Prometheus calls a metric: rum.silo.udp.bytes.sent is of rum_silo_driver_sent_bytes_total.
    /// </summary>
    public static string NameOf(Metric metric)
    {
        // The unit stands last, so not also within.
        (string unit, string within) = metric.Unit switch
        {
            "By" => ("_bytes", "bytes"),
            "ns" => ("_seconds", "time"),
            _ => ("", ""),
        };
        return string.Join('_', metric.Family.Split('.').Where(part => part != within))
            + unit
            + (metric.IsCounter ? "_total" : "");
    }

    private static string Escaped(string value) =>
        value
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
