using Rum.Servers;

namespace Rum.S3;

/// <summary>What the server's counters are to Prometheus.</summary>
internal static class S3Metrics
{
    /// <summary>All of them.</summary>
    public static ServerMetrics All { get; } =
        new ServerMetrics("rum.s3")
            .Counter("requests", "{request}", "Client requests")
            .Counter("requests_refused", "{request}", "Requests that failed with a client error")
            .Counter("requests_failed", "{request}", "Requests that failed with a server error")
            .Counter("bytes_received", "By", "Bytes of objects received")
            .Counter("bytes_sent", "By", "Bytes of objects sent")
            .Gauge("buckets", "{bucket}", "Buckets")
            .Gauge("objects", "{object}", "Objects, including old versions")
            .Gauge("bytes", "By", "Bytes of objects stored");
}
