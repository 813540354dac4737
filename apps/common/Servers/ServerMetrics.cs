using Rum.Silo.Reporting;

namespace Rum.Servers;

/// <summary>What a server's counters are to Prometheus and OpenTelemetry, by their names in /stats.</summary>
/// <param name="prefix">What dotted names begin with: "rum.kvs".</param>
internal sealed class ServerMetrics(string prefix)
{
    private readonly Dictionary<string, Metric> _all = [];
    private readonly Metric _ready = new(
        $"{prefix}.ready",
        "{server}",
        "1 while the server accepts clients, else 0",
        IsCounter: false
    );

    /// <summary>Adds one that only rises.</summary>
    public ServerMetrics Counter(string name, string unit, string help) => Add(name, unit, help, isCounter: true);

    /// <summary>Adds one that also falls.</summary>
    public ServerMetrics Gauge(string name, string unit, string help) => Add(name, unit, help, isCounter: false);

    /// <summary>What a server's counters say. One that hasn't begun has none yet.</summary>
    public IReadOnlyList<(Metric Metric, long Value)> Read(bool isReady, IReadOnlyDictionary<string, long>? counters) =>
        [
            (_ready, isReady ? 1 : 0),
            .. from counter in counters ?? new Dictionary<string, long>()
            where _all.ContainsKey(counter.Key)
            select (_all[counter.Key], counter.Value),
        ];

    private ServerMetrics Add(string name, string unit, string help, bool isCounter)
    {
        string dotted = name.StartsWith(prefix, StringComparison.Ordinal) ? name : $"{prefix}.{name.Replace('_', '.')}";
        _all.Add(name, new Metric(dotted, unit, help, isCounter));
        return this;
    }
}
