using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Engine;

/// <summary>A server's counters and gauges, dotted like a silo's.</summary>
internal sealed class EngineCounters(ServerContext server)
{
    public IReadOnlyDictionary<string, long> Read()
    {
        var all = new SortedDictionary<string, long>(StringComparer.Ordinal)
        {
            ["rum.kvs.connections"] = server.Engine.Clients,
            ["rum.kvs.connections.received"] = server.Traffic.Accepted,
            ["rum.kvs.commands"] = server.Commands.Calls,
            ["rum.kvs.commands.rate"] = server.Commands.Rate(),
            ["rum.kvs.keys.found"] = server.Lookups.Hits,
            ["rum.kvs.keys.missed"] = server.Lookups.Misses,
            ["rum.kvs.bytes.received"] = server.Traffic.Received,
            ["rum.kvs.bytes.sent"] = server.Traffic.Sent,
            ["rum.kvs.memory.used"] = server.Engine.UsedMemory,
            ["rum.kvs.stored"] = server.Engine.StoredBytes,
            ["rum.kvs.log.appended"] = server.Engine.Databases.AofSize(),
            ["rum.kvs.writes.refused"] = server.DeniesWrites ? 1 : 0,
        };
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
