using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;
using Rum.Pager.Heap;
using Rum.Pager.Telemetry;

namespace Rum.Pager.Session;

/// <summary>
/// The counters of a session, for rum_stats, the .NET API and metrics. The names are part of the C ABI.
/// </summary>
/// <remarks>The pager of a job has neither a heap nor files.</remarks>
internal sealed class SessionStatistics(
    SiloConnection silos,
    Func<PagerStatistics> paging,
    RemoteHeap? remoteHeap,
    SessionFiles? files
)
{
    private static readonly string[] DriverNames = ["shm", "udp", "dpdk", "agent"];

    /// <summary>All counters and gauges as of now, as JSON or as lines.</summary>
    public string Describe(bool json)
    {
        var text = new StatisticsText(json);
        Describe(text, allTransports: true);
        return text.ToString();
    }

    /// <summary>Adds them to a text, with or without the counters of transports that were not used.</summary>
    public void Describe(StatisticsText text, bool allTransports)
    {
        text.Begin("session");
        text.Add("id", (long)silos.Session.Session.Value);
        text.Add("silos", silos.Session.View.Members.Count);
        text.Add("transport", silos.Transports.Names);
        if (allTransports || silos.Transports.FailedPaths > 0)
            text.Add("dpdk_paths_failed", silos.Transports.FailedPaths);
        text.End();
        DescribePager(text, paging());
        if (remoteHeap is not null)
            DescribeHeap(text, remoteHeap.Statistics);
        DescribeClient(text, "network", [.. silos.Clients.All], allTransports);
        if (files?.Client is { } ofFiles)
            DescribeClient(text, "files", [ofFiles], allTransports);
    }

    /// <summary>The counters for the .NET API.</summary>
    public void Count(out ClientCounters counters)
    {
        PagerStatistics pager = paging();
        HeapStatistics heap = remoteHeap!.Statistics;
        counters = new ClientCounters
        {
            Faults = pager.Faults,
            ZeroFills = pager.ZeroFills,
            PagesFetched = pager.PagesFetched,
            PagesPrefetched = pager.PagesPrefetched,
            Evictions = pager.Evictions,
            WriteBacks = pager.WriteBacks,
            Rescues = pager.Rescues,
            Discards = pager.Discards,
            ResidentBytes = pager.ResidentBytes,
            CacheBytes = pager.CacheBytes,
            PinnedBytes = pager.PinnedBytes,
            FaultsWaiting = pager.FaultsWaiting,
            FaultP50Ns = (long)TimeHistogram.Quantile(pager.FaultNs, 0.50),
            FaultP99Ns = (long)TimeHistogram.Quantile(pager.FaultNs, 0.99),
            FaultP999Ns = (long)TimeHistogram.Quantile(pager.FaultNs, 0.999),
            HeapObjects = heap.LiveObjects,
            HeapBytes = heap.LiveBytes,
            ChargedBytes = heap.ChargedBytes,
        };
    }

    /// <summary>
    /// Counters and gauges as of now, in the order of their names for Prometheus. Names and meanings are those of the
    /// .NET meter Rum.Client, as far as that has them.
    /// </summary>
    public IEnumerable<ClientMetric> Measure()
    {
        PagerStatistics pager = paging();
        PageClient[] clients = [.. silos.Clients.All];
        (long sent, long received) = (0, 0);
        foreach (string driver in DriverNames)
        {
            (long its, long back) = BytesOver(clients, driver);
            (sent, received) = (sent + its, received + back);
        }
        (double p50, double p99) = (
            TimeHistogram.Quantile(pager.FaultNs, 0.50) / 1e9,
            TimeHistogram.Quantile(pager.FaultNs, 0.99) / 1e9
        );
        return
        [
            new("cache.limit", "cache_limit_bytes", "By", "Size limit of the cache", pager.CacheBytes),
            new("cache.usage", "cache_usage_bytes", "By", "Bytes of pages in the cache", pager.ResidentBytes),
            new(
                "congestion.events",
                "congestion_events_total",
                "{event}",
                "Times that packet loss has shrunk a congestion window",
                clients.Sum(static client => client.Counters.CongestionEvents)
            ),
            new(
                "dpdk.paths.failed",
                "dpdk_paths_failed",
                "{silo}",
                "Silos that are unreachable over DPDK",
                silos.Transports.FailedPaths
            ),
            new("fault.p50", "fault_p50_seconds", "s", "Median page fault latency since the start", p50),
            new("fault.p99", "fault_p99_seconds", "s", "99th percentile of page fault latency", p99),
            new("faults", "faults_total", "{fault}", "Page faults resolved", pager.Faults),
            new("faults.waiting", "faults_waiting", "{fault}", "Page faults waiting for a page", pager.FaultsWaiting),
            new("pages.evicted", "pages_evicted_total", "{page}", "Pages evicted from the cache", pager.Evictions),
            new("pages.fetched", "pages_fetched_total", "{page}", "Pages fetched from silos", pager.PagesFetched),
            new("pages.prefetched", "pages_prefetched_total", "{page}", "Pages prefetched", pager.PagesPrefetched),
            new("pages.written", "pages_written_total", "{page}", "Dirty pages written to silos", pager.WriteBacks),
            new("pinned", "pinned_bytes", "By", "Bytes pinned", pager.PinnedBytes),
            new("bytes.received", "received_bytes_total", "By", "Bytes received from silos", received),
            new(
                "resends",
                "resends_total",
                "{request}",
                "Requests retransmitted after a timeout",
                clients.Sum(static client => client.Counters.Resends)
            ),
            new("bytes.sent", "sent_bytes_total", "By", "Bytes sent to silos", sent),
        ];
    }

    /// <summary>Adds the counters of a pager, which may have no session.</summary>
    public static void DescribePager(StatisticsText text, PagerStatistics pager)
    {
        text.Begin("pager");
        text.Add("engines", pager.Engines);
        text.Add("workers", pager.Workers);
        text.Add("faults", pager.Faults);
        text.Add("zero_fills", pager.ZeroFills);
        text.Add("pages_fetched", pager.PagesFetched);
        text.Add("pages_prefetched", pager.PagesPrefetched);
        text.Add("pages_copied", pager.PagesCopied);
        text.Add("evictions", pager.Evictions);
        text.Add("write_backs", pager.WriteBacks);
        text.Add("rescues", pager.Rescues);
        text.Add("discards", pager.Discards);
        text.Add("cache_bytes", pager.CacheBytes);
        text.Add("resident_bytes", pager.ResidentBytes);
        text.Add("pinned_bytes", pager.PinnedBytes);
        text.Add("faults_waiting", pager.FaultsWaiting);
        text.Add("fault_us_p50", TimeHistogram.Quantile(pager.FaultNs, 0.50) / 1e3);
        text.Add("fault_us_p99", TimeHistogram.Quantile(pager.FaultNs, 0.99) / 1e3);
        text.Add("fault_us_p999", TimeHistogram.Quantile(pager.FaultNs, 0.999) / 1e3);
        text.Add("managed_bytes_allocated", pager.ManagedBytesAllocated);
        text.End();
    }

    private static void DescribeHeap(StatisticsText text, HeapStatistics heap)
    {
        text.Begin("heap");
        text.Add("allocations", heap.Allocations);
        text.Add("frees", heap.Frees);
        text.Add("live_objects", heap.LiveObjects);
        text.Add("live_bytes", heap.LiveBytes);
        text.Add("slab_bytes", heap.SlabBytes);
        text.Add("charged_bytes", heap.ChargedBytes);
        text.Add("released_bytes", heap.ReleasedBytes);
        text.Add("free_run_bytes", heap.FreeRunBytes);
        text.Add("longest_free_run_bytes", heap.LongestFreeRunBytes);
        text.Add("discarded_bytes", heap.DiscardedBytes);
        text.Add("local_bytes", heap.LocalBytes);
        text.Add("bad_pointers", heap.BadPointers);
        text.End();
    }

    private static void DescribeClient(StatisticsText text, string group, PageClient[] clients, bool allTransports)
    {
        text.Begin(group);
        Add("pages_read", static client => client.PagesRead);
        Add("zero_pages_read", static client => client.ZeroPagesRead);
        Add("pages_read_directly", static client => client.PagesReadDirectly);
        Add("direct_reads_asked", static client => client.DirectReadsAsked);
        Add("pages_written", static client => client.PagesWritten);
        Add("trims", static client => client.Trims);
        Add("resends", static client => client.Resends);
        Add("probes", static client => client.Probes);
        Add("congestion_events", static client => client.CongestionEvents);
        Add("rerouted", static client => client.Rerouted);
        Add("failed", static client => client.Failed);
        Add("relayed", static client => client.Relayed);
        Add("relays", static client => client.Relays);
        text.Add("silos_relayed", clients.Max(static client => client.Counters.SilosRelayed));
        foreach (string driver in DriverNames)
        {
            (long sent, long received) = BytesOver(clients, driver);
            if (!allTransports && sent + received == 0)
                continue;
            text.Add(driver + "_bytes_sent", sent);
            text.Add(driver + "_bytes_received", received);
        }
        text.End();

        void Add(string name, Func<PageClientCounters, long> counter) =>
            text.Add(name, clients.Sum(client => counter(client.Counters)));
    }

    private static (long Sent, long Received) BytesOver(PageClient[] clients, string driver)
    {
        (long Sent, long Received)[] each = Array.ConvertAll(clients, client => client.BytesOver(driver));
        return (each.Sum(static one => one.Sent), each.Sum(static one => one.Received));
    }
}
