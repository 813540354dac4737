using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Rum.Core;
using Rum.FastPath.Agent;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Reporting;

namespace Rum.Silo;

/// <summary>
/// The silo's counters: read where they are kept, so that counting costs the data thread nothing; published as meter
/// "Rum.Silo", as /stats and as /metrics.
/// </summary>
internal sealed class SiloMetrics : IDisposable
{
    private readonly Meter _meter = new("Rum.Silo");
    private readonly List<(Metric Metric, Func<long> Read)> _metrics = [];
    private readonly string _silo;

    /// <summary>Counters of these parts.</summary>
    public SiloMetrics(
        string silo,
        PageServer server,
        IReadOnlyList<IDriver> drivers,
        ControlPlane control,
        CouncilRouter council
    )
    {
        _silo = silo;
        AddPages(server);
        foreach (IGrouping<string, IDriver> kind in drivers.GroupBy(driver => driver.Traits.Name))
            AddDrivers(kind.Key, [.. kind]);
        Counter("rum.silo.signs.given", "{sign}", "Heartbeats sent to council members", () =>
            server.Counters.SignsGiven
        );
        Counter("rum.silo.signs.heard", "{sign}", "Heartbeats received from other silos", () =>
            server.Counters.SignsHeard
        );
        Counter("rum.silo.control.requests", "{request}", "Control-plane requests received", () =>
            server.Counters.ControlRequests
        );
        Counter(
            "rum.silo.control.dropped",
            "{request}",
            "Control-plane requests dropped because the queue was full",
            () => server.Counters.ControlRequestsDropped
        );
        Counter("rum.silo.control.malformed", "{request}", "Malformed control-plane requests", () => control.Malformed);
        Counter("rum.silo.log.dropped", "{line}", "Log lines dropped because standard error did not accept them", () =>
            Logging.LogQueue.Dropped
        );
        AddCouncil(council);
        if (drivers.OfType<SealedDriver>().ToArray() is { Length: > 0 } ways)
            AddSeals(ways);
    }

    /// <summary>The metrics of the shared maps that this silo serves now. Their labels are users' names.</summary>
    internal Func<IEnumerable<(Metric Metric, long Value)>> ReadMaps { get; set; } = static () => [];

    internal void AddWatchers(NameWatchers watchers)
    {
        Gauge("rum.silo.watches", "{watch}", "Subscriptions of programs to names", () => watchers.Count);
        Counter("rum.silo.watch.queries", "{request}", "Queries to the council about watched names", () =>
            watchers.Feed.Questions
        );
    }

    /// <summary>All of them as of now.</summary>
    public IReadOnlyList<(Metric Metric, long Value)> Read()
    {
        lock (_metrics)
            return [.. _metrics.Select(static one => (one.Metric, one.Read()))];
    }

    /// <summary>The same by name, as /stats has it.</summary>
    public StatsReport Report() =>
        new(
            _silo,
            new SortedDictionary<string, long>(
                Read().ToDictionary(static one => one.Metric.Name, static one => one.Value),
                StringComparer.Ordinal
            )
        );

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    internal void AddSnapshotInterval(TimeSpan interval) =>
        Gauge("rum.silo.snapshot.interval", "ns", "The value of --snapshot-every; 0 without it", () =>
            interval.Ticks * TimeSpan.NanosecondsPerTick
        );

    internal void AddDpdk(Func<int> linksDown, PageServer server)
    {
        Gauge("rum.silo.dpdk.links.down", "{port}", "Ports without a link (DPDK)", () => linksDown());
        Gauge("rum.silo.dpdk.fallbacks", "{program}", "Programs that report a failed path to this silo (DPDK)", () =>
            server.CountFallbacks(FastPath.Linux.MonotonicClock.NowNs)
        );
    }

    internal void AddPlane(PlaneState plane)
    {
        Gauge(
            "rum.orleans.bypassing",
            "{silo}",
            "1 while commands bypass the grains on the Orleans plane, else 0",
            () => plane.Trouble.Length > 0 ? 1 : 0
        );
        Counter("rum.orleans.bypassed", "{command}", "Commands that bypassed the grains on the Orleans plane", () =>
            plane.Bypassed
        );
    }

    private void AddPages(PageServer server)
    {
        Gauge("rum.silo.pages", "{page}", "Pages stored", () => server.PoolStatistics.PagesStored);
        Gauge("rum.silo.pages.sparse", "{page}", "Pages stored for sparse segments", () =>
            server.PoolStatistics.SparsePagesStored
        );
        Gauge("rum.silo.frames.free", "{frame}", "Free page frames in the pool", () =>
            server.PoolStatistics.FramesFree
        );
        Gauge("rum.silo.memory.resident", "By", "Memory that the pool has taken from the system", () =>
            server.PoolStatistics.ResidentBytes
        );
        Gauge("rum.silo.memory.used", "By", "Memory used by pages, page tables and records", () =>
            server.PoolStatistics.UsedBytes
        );
        Gauge("rum.silo.memory.tables", "By", "Memory used by page tables and records", () =>
            server.PoolStatistics.TableBytes + server.PoolStatistics.RecordBytes
        );
        Gauge("rum.silo.segments", "{segment}", "Segments with pages on this silo", () =>
            server.PoolStatistics.Segments
        );
        Gauge("rum.silo.extents", "{extent}", "Extents with pages on this silo", () => server.PoolStatistics.Extents);
        Gauge("rum.silo.view.decree", "{decree}", "Log index of the newest view applied", () =>
            (long)server.ViewDecree
        );
        Counter("rum.silo.pages.read", "{page}", "Pages read, including zero pages", () => server.Counters.PagesRead);
        Counter("rum.silo.pages.read.zero", "{page}", "Zero pages read, which are sent as a flag", () =>
            server.Counters.ZeroPagesRead
        );
        Counter("rum.silo.pages.written", "{page}", "Page writes applied", () => server.Counters.PagesWritten);
        Counter("rum.silo.pages.copied", "{page}", "Received pages that needed an extra copy", () =>
            server.Counters.PagesCopied
        );
        Counter("rum.silo.pages.written.again", "{page}", "Duplicate writes acknowledged", () =>
            server.Counters.DuplicateWrites
        );
        Counter("rum.silo.pages.learned", "{page}", "Pages re-replicated from other silos", () => server.PagesLearned);
        Counter(
            "rum.silo.pages.recalled",
            "{page}",
            "Pages loaded from the local snapshot instead of other silos",
            () => server.PagesRecalled
        );
        Counter("rum.silo.requests.handed.over", "{request}", "Packets that one thread received for another", () =>
            server.Counters.RequestsHandedOver
        );
        Counter("rum.silo.trims", "{request}", "Requests to discard pages", () => server.Counters.Trims);
        Counter("rum.silo.fences", "{request}", "Fence requests answered", () => server.Counters.Fences);
        Counter("rum.silo.answers.dropped", "{answer}", "Replies dropped for lack of buffers", () =>
            server.Counters.AnswersDropped
        );
        Counter("rum.silo.relay.requests", "{request}", "Requests forwarded for clients that cannot reach a silo", () =>
            server.Counters.RequestsRelayed
        );
        Counter("rum.silo.relay.answers", "{answer}", "Replies forwarded to those clients", () =>
            server.Counters.AnswersRelayed
        );
        Counter("rum.silo.relay.dropped", "{frame}", "Packets that could not be forwarded", () =>
            server.Counters.RelaysDropped
        );
        foreach (PageStatus status in Enum.GetValues<PageStatus>())
        {
            int index = (int)status;
            if (status != PageStatus.Ok)
                Add(Kind("rum.silo.refused", status.ToString(), "{request}", "Page requests refused"), () =>
                    server.Counters.Refused[index]
                );
        }
        for (int i = 1; i < (int)FrameFault.Count; i++)
        {
            int index = i;
            Add(Kind("rum.silo.frames.bad", ((FrameFault)i).ToString(), "{frame}", "Invalid packets dropped"), () =>
                server.Counters.Faults[index]
            );
        }
    }

    // Several of a kind (DPDK has one for each port) are counted together.
    private void AddDrivers(string name, IDriver[] drivers)
    {
        void Driver(string what, string unit, string help, Func<long> read) =>
            Add(
                new Metric($"rum.silo.{name}.{what}", unit, help, IsCounter: true)
                {
                    Family = $"rum.silo.driver.{what}",
                    Label = "driver",
                    LabelValue = name,
                },
                read
            );

        Driver("frames.sent", "{frame}", "Packets sent", () => drivers.Sum(driver => driver.Counters.FramesSent));
        Driver("frames.received", "{frame}", "Packets received", () =>
            drivers.Sum(driver => driver.Counters.FramesReceived)
        );
        Driver("bytes.sent", "By", "Bytes sent", () => drivers.Sum(driver => driver.Counters.BytesSent));
        Driver("bytes.received", "By", "Bytes received", () => drivers.Sum(driver => driver.Counters.BytesReceived));
        Driver("frames.dropped", "{frame}", "Packets dropped", () =>
            drivers.Sum(driver => driver.Counters.FramesDropped)
        );
        Driver("send.back.pressure", "{burst}", "Bursts that the driver accepted only in part", () =>
            drivers.Sum(driver => driver.Counters.SendBackPressure)
        );
        if (name != DpdkDriver.Name)
            return;
        Driver("frames.foreign", "{frame}", "Packets of other protocols received (DPDK)", () =>
            drivers.Sum(driver => driver.Counters.FramesForeign)
        );
        Driver("frames.misdirected", "{frame}", "Packets that arrived at another thread's queue (DPDK)", () =>
            drivers.Sum(driver => driver.Counters.FramesMisdirected)
        );
        Driver("bytes.copied.sending", "By", "Bytes copied for sending (DPDK)", () =>
            drivers.Sum(driver => driver.Counters.BytesCopiedSending)
        );
        Driver("bytes.copied.receiving", "By", "Bytes copied on receipt (DPDK)", () =>
            drivers.Sum(driver => driver.Counters.BytesCopiedReceiving)
        );
        // The engines of a port have a driver each.
        var ports = drivers
            .Select(SharedPort.PortOf)
            .OfType<DpdkDriver>()
            .SelectMany(static one => one.Link.Ports)
            .ToHashSet();
        Driver("port.missed", "{frame}", "Packets missed because the port's queue was full (DPDK)", () =>
            ports.Sum(static port => port.ReadCounters().Missed)
        );
        Driver("port.errors", "{frame}", "Damaged packets received (DPDK)", () =>
            ports.Sum(static port => port.ReadCounters().Errors)
        );
    }

    // Only where there are keys.
    private void AddSeals(SealedDriver[] ways)
    {
        Counter("rum.silo.seal.handshakes", "{handshake}", "Handshakes completed with clients and silos", () =>
            ways.Sum(static way => way.Seals.Handshakes)
        );
        Counter("rum.silo.seal.agreements", "{handshake}", "Key agreements computed for incoming handshakes", () =>
            ways.Sum(static way => way.Seals.Agreements)
        );
        Counter(
            "rum.silo.seal.plain",
            "{frame}",
            "Unauthenticated packets accepted, which --security require would refuse",
            () => ways.Sum(static way => way.Seals.PlainFrames)
        );
        foreach (SealFault fault in Enum.GetValues<SealFault>())
        {
            int index = (int)fault;
            if (fault != SealFault.None)
                Add(
                    Kind("rum.silo.seal.refused", fault.ToString(), "{frame}", "Packets that failed authentication"),
                    () => ways.Sum(way => way.Seals.Refused[index])
                );
        }
    }

    private void AddCouncil(CouncilRouter council)
    {
        // A silo may get its seat later; until then it has counted nothing.
        CouncilCounters Counters() => council.Here?.Counters ?? default;
        Counter("rum.council.decrees", "{decree}", "Log entries committed as leader", () => Counters().Decrees);
        Counter("rum.council.commands", "{command}", "Commands committed as leader", () => Counters().Commands);
        Counter("rum.council.queries", "{request}", "Queries answered as leader", () => Counters().Queries);
        Counter("rum.council.sessions.expired", "{session}", "Sessions whose lease expired", () =>
            Counters().SessionsExpired
        );
        Counter("rum.council.sync.time", "ns", "Time spent syncing the log to disk", () => Counters().SyncNs);
        Gauge("rum.council.sync.time.p50", "ns", "Median time to sync the log to disk", () =>
            council.Here is { } here ? (long)TimeHistogram.Quantile(here.SyncTimes, 0.5) : 0
        );
        Counter("rum.council.checkpoints", "{checkpoint}", "Checkpoints written", () => Counters().Checkpoints);
        Counter("rum.council.elections", "{election}", "Elections started", () => Counters().Elections);
        Gauge("rum.council.leads", "{leader}", "1 if this silo is the council's leader, else 0", () =>
            council.LeadsHere ? 1 : 0
        );
        Gauge(
            "rum.council.disk.failed",
            "{seat}",
            "1 while this member cannot write its log and does not vote, else 0",
            () => council.Here is { Trouble.Length: > 0 } ? 1 : 0
        );
        Gauge("rum.council.decree", "{decree}", "Highest log index known", () => (long)Counters().Decree);
        Gauge("rum.council.log", "By", "Size of the log", () => Counters().LogBytes);
        Gauge("rum.council.sessions", "{session}", "Open client sessions", () => Counters().Sessions);
    }

    /// <summary>Adds a counter of another room, such as the grains'.</summary>
    public void Counter(string name, string unit, Func<long> read) => Counter(name, unit, "", read);

    /// <summary>Adds a metric of another room.</summary>
    public void Add(Metric metric, Func<long> read)
    {
        if (metric.IsCounter)
            _meter.CreateObservableCounter(metric.Name, read, metric.Unit, metric.Help);
        else
            _meter.CreateObservableGauge(metric.Name, read, metric.Unit, metric.Help);
        lock (_metrics)
            _metrics.Add((metric, read));
    }

    private void Counter(string name, string unit, string help, Func<long> read) =>
        Add(new Metric(name, unit, help, IsCounter: true), read);

    private void Gauge(string name, string unit, string help, Func<long> read) =>
        Add(new Metric(name, unit, help, IsCounter: false), read);

    // OutOfMemory: rum.silo.refused.out.of.memory, and out_of_memory as a label.
    private static Metric Kind(string family, string pascal, string unit, string help)
    {
        string[] words =
        [
            .. Regex.Matches(pascal, "[A-Z][^A-Z]*").Select(static word => word.Value.ToLowerInvariant()),
        ];
        return new Metric($"{family}.{string.Join('.', words)}", unit, help, IsCounter: true)
        {
            Family = family,
            Label = "cause",
            LabelValue = string.Join('_', words),
        };
    }
}
