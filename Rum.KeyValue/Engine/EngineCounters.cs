using System.Globalization;
using Garnet.common;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Engine;

/// <summary>A server's counters and gauges, dotted like a silo's.</summary>
internal sealed class EngineCounters(ServerContext server)
{
    private static readonly (string Name, string Engine)[] s_stats =
    [
        ("rum.kvs.keys.found", "total_found"),
        ("rum.kvs.keys.missed", "total_notfound"),
    ];

    public IReadOnlyDictionary<string, long> Read()
    {
        var all = new SortedDictionary<string, long>(StringComparer.Ordinal)
        {
            ["rum.kvs.connections"] = server.Engine.Clients,
            ["rum.kvs.connections.received"] = server.Traffic.Accepted,
            ["rum.kvs.commands"] = server.Commands.Calls,
            ["rum.kvs.commands.rate"] = server.Commands.Rate(),
            ["rum.kvs.bytes.received"] = server.Traffic.Received,
            ["rum.kvs.bytes.sent"] = server.Traffic.Sent,
            ["rum.kvs.memory.used"] = server.Engine.UsedMemory,
            ["rum.kvs.stored"] = server.Engine.StoredBytes,
            ["rum.kvs.log.appended"] = server.Engine.Databases.AofSize(),
            ["rum.kvs.writes.refused"] = server.DeniesWrites ? 1 : 0,
        };
        Dictionary<string, string> stats = (server.Engine.Metrics.GetInfoMetrics(InfoMetricsType.STATS) ?? [])
            .DistinctBy(static item => item.Name)
            .ToDictionary(static item => item.Name, static item => item.Value);
        foreach ((string name, string engine) in s_stats)
        {
            if (
                long.TryParse(
                    stats.GetValueOrDefault(engine),
                    NumberStyles.Integer,
                    CultureInfo.InvariantCulture,
                    out long value
                )
            )
                all[name] = value;
        }
        if (server.Silos is { } silos)
        {
            (
                all["rum.kvs.silos.reads"],
                all["rum.kvs.silos.bytes.read"],
                all["rum.kvs.silos.writes"],
                all["rum.kvs.silos.bytes.written"]
            ) = silos.Counters;
        }
        return all;
    }
}
