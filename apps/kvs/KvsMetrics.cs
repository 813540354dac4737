using Rum.Servers;

namespace Rum.Kvs;

/// <summary>What the server's counters are to Prometheus.</summary>
internal static class KvsMetrics
{
    /// <summary>All of them.</summary>
    public static ServerMetrics All { get; } =
        new ServerMetrics("rum.kvs")
            .Gauge("rum.kvs.connections", "{connection}", "Open client connections")
            .Counter("rum.kvs.connections.received", "{connection}", "Client connections accepted")
            .Counter("rum.kvs.commands", "{command}", "Commands executed")
            .Gauge("rum.kvs.commands.rate", "{command}", "Commands a second since the previous reading")
            .Counter("rum.kvs.keys.found", "{key}", "Reads that found their key")
            .Counter("rum.kvs.keys.missed", "{key}", "Reads that did not find their key")
            .Counter("rum.kvs.bytes.received", "By", "Bytes received from clients")
            .Counter("rum.kvs.bytes.sent", "By", "Bytes sent to clients")
            .Gauge("rum.kvs.memory.used", "By", "Local memory used for data")
            .Gauge("rum.kvs.stored", "By", "Bytes stored, mostly on the silos")
            .Gauge("rum.kvs.log.appended", "By", "Size of the write-ahead log that is replayed after a crash")
            .Gauge(
                "rum.kvs.writes.refused",
                "{server}",
                "1 while writes are refused because the silos are full, else 0"
            )
            .Counter("rum.kvs.silos.reads", "{request}", "Reads from the silos")
            .Counter("rum.kvs.silos.bytes.read", "By", "Bytes read from the silos")
            .Counter("rum.kvs.silos.writes", "{request}", "Writes to the silos")
            .Counter("rum.kvs.silos.bytes.written", "By", "Bytes written to the silos");
}
