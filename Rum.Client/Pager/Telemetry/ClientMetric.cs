using System.Globalization;
using System.Text;

namespace Rum.Pager.Telemetry;

/// <summary>A counter or gauge of the program.</summary>
/// <param name="Name">What OpenTelemetry calls it behind "rum.client.".</param>
/// <param name="Prometheus">What Prometheus calls it behind "rum_client_": with unit, and _total for a counter.</param>
/// <param name="Unit">"By", "s", or what is counted, in braces.</param>
/// <param name="Help">What it says, in one sentence without a full stop.</param>
/// <param name="Value">As of now.</param>
internal readonly record struct ClientMetric(string Name, string Prometheus, string Unit, string Help, double Value)
{
    /// <summary>Whether it only rises.</summary>
    public bool IsCounter => Prometheus.EndsWith("_total", StringComparison.Ordinal);

    /// <summary>The text that Prometheus reads.</summary>
    public static string Write(IEnumerable<ClientMetric> all, string prefix = "rum_client_")
    {
        var text = new StringBuilder();
        foreach (ClientMetric one in all)
        {
            string name = prefix + one.Prometheus;
            text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {one.Help}\n");
            text.Append(CultureInfo.InvariantCulture, $"# TYPE {name} {(one.IsCounter ? "counter" : "gauge")}\n");
            text.Append(CultureInfo.InvariantCulture, $"{name} {one.Value}\n");
        }
        return text.ToString();
    }
}
