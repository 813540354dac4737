using System.Collections.Concurrent;
using System.Net;
using Rum.Core;
using Rum.Core.Cache;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.FastPath.Tracing;
using Rum.Pager.Bypass;
using Rum.Pager.Common;
using Rum.Pager.Floor;
using Rum.Pager.Paging;
using Rum.Pager.Telemetry;

namespace Rum.Pager.Session;

/// <summary>A session with the cluster, the page clients for its silos, and the telemetry about both.</summary>
internal sealed class SiloConnection : IDisposable
{
    private const long FloorBytes = 1L << 40;

    // One for each page client, if pages may go through DPDK or the agent.
    private readonly ConcurrentQueue<BypassRoutes> _bypasses = new();
    private readonly BypassOptions _bypassOptions;
    private readonly FloorStore? _floor;
    private readonly OtlpReporter? _reporter;
    private readonly Action<string> _warn;
    private WebListener? _metrics;
    private bool _reports;

    private SiloConnection(SiloAddresses addresses, ClientSettings settings)
    {
        UseKeys(settings, addresses.Current);
        CouncilSession? session = null;
        long relayed = 0,
            relayedBefore = 0;
        Action<string> warn = settings.Log >= LogLevel.Warn ? Host.Say : static _ => { };
        _bypassOptions = new BypassOptions
        {
            Mandatory = !settings.DpdkFallback,
            StartTimeout = settings.StartTimeout,
            RoutesAreStale = () => session?.ViewIsStale(),
        };
        // The first client reports a path that fails, for all.
        BypassRoutes? bypass = Keep(
            BypassPorts.Open(settings, _bypassOptions with { Warn = warn }, out StageTrace? trace)
        );
        var transports = new Transports(settings.Transport, settings.UdpPayload, bypass);
        _reporter = settings.Otlp is { } collector ? new OtlpReporter(collector, warn) : null;
        var silos = new PageClientOptions
        {
            ViewIsStale = () => session?.ViewIsStale(),
            LearnsWritePages = true,
            WayIsNarrow = silo =>
            {
                if (settings.Log >= LogLevel.Warn && transports.NarrowNews(silo) is { } news)
                    Host.Say(news);
            },
        };
        var clients = new PageClients(settings.Relay ? silos : silos with { RelayAfter = 0 }, transports);
        (Settings, Transports, Clients, ClientOptions, Trace, _warn) = (
            settings,
            transports,
            clients,
            silos,
            trace,
            warn
        );
        try
        {
            session = CouncilSession.Open(
                () =>
                    new ControlClient(
                        ProcessKeys.Seal(UdpDriver.Toward(addresses.Current)),
                        [.. addresses.Current.Select(UdpPeer.From)],
                        ControlClientOptions.ForCouncil with
                        {
                            KeyHasCome = () => session is null && KeyHasCome(addresses),
                            Silos = addresses,
                        }
                    ),
                () => string.Join(", ", addresses.Current),
                settings.ClientName ?? $"{ClientOverrides.Program}:{Environment.ProcessId}",
                settings.Lease,
                settings.StartTimeout,
                view =>
                {
                    clients.Follow(view);
                    ViewChanged?.Invoke();
                },
                () =>
                {
                    // What holds from one heartbeat to the next: a link that was bad for a moment, or a silo that
                    // waited for a core, isn't worth a word.
                    long now = clients.All.Max(static client => client.Counters.SilosRelayed),
                        lasting = Math.Min(now, relayedBefore);
                    relayedBefore = now;
                    if (RelayNews(relayed, lasting) is { } news && settings.Log >= LogLevel.Warn)
                        Host.Say(news);
                    relayed = lasting;
                    foreach (string line in Waits.Over(MonotonicClock.NowNs))
                        Host.Say(line);
                    return clients.Broken;
                },
                () => Expired?.Invoke()
            );
            clients.First.Session = session.Session;
            Session = session;
            // What the transport costs is the difference to this; the control plane is the same.
            _floor = settings.Transport == ClientSettings.Floor ? new FloorStore(FloorBytes) : null;
            Channel = _floor is null ? clients.First : new FloorChannel(_floor);
        }
        catch
        {
            Close(session);
            throw;
        }
    }

    /// <summary>Called by the control thread, which starts with <see cref="CouncilSession.Run"/>.</summary>
    internal Action? ViewChanged { get; set; }

    /// <summary>Called when the silos have ended the session.</summary>
    internal Action? Expired { get; set; }

    internal ClientSettings Settings { get; }

    internal CouncilSession Session { get; }

    internal Transports Transports { get; }

    internal PageClients Clients { get; }

    internal PageClientOptions ClientOptions { get; }

    /// <summary>What a pager uses: the client, or the baseline without silos.</summary>
    internal IPageChannel Channel { get; }

    internal WaitNews Waits { get; } = new();

    internal StageTrace? Trace { get; }

    internal FaultSamples? FaultSamples => _reporter?.Faults;

    /// <summary>
    /// <paramref name="machines"/> null: RUM_MACHINES, else the local development silo. Throws
    /// <see cref="CallException"/>; nothing is left behind then.
    /// </summary>
    internal static SiloConnection Open(string? machines, ClientSettings settings)
    {
        if (settings.Log >= LogLevel.Warn)
        {
            foreach (string line in Variables.Misspelt(Host.Variables()))
                Host.Say(line);
        }
        SiloAddresses addresses = ReadAddresses(machines ?? settings.Machines, settings.StartTimeout);
        try
        {
            return new(addresses, settings);
        }
        catch (CallException refused) when (refused.Error == RumError.Forbidden && KeyHasCome(addresses))
        {
            return new(addresses, settings);
        }
    }

    // A silo of this machine that was still starting had not left its key yet.
    private static bool KeyHasCome(SiloAddresses silos) =>
        ProcessKeys.Policy is null && NearbyKeys.Find(silos.Current) is not null;

    /// <inheritdoc cref="PagerOptions.OpenChannel"/>
    internal IPageChannel OpenChannel()
    {
        if (_floor is not null)
            return new FloorChannel(_floor);
        BypassRoutes? bypass = Keep(_bypasses.TryPeek(out BypassRoutes? first) ? first.Another(_bypassOptions) : null);
        return Clients.Add(new(Settings.Transport, Settings.UdpPayload, bypass), mustMatch: Settings.Pagers == 0);
    }

    /// <inheritdoc cref="PagerOptions.ShouldReport"/>
    internal bool ShouldReport(PageTrouble trouble) =>
        Waits.IsDue(
            PageLocations.SilosOf(Session.View, trouble.Segment, trouble.Page),
            trouble.WaitedNs,
            MonotonicClock.NowNs
        );

    /// <inheritdoc cref="PagerOptions.Describe"/>
    internal string Describe(SegmentHandle segment, long page) => PageLocations.Describe(Session.View, segment, page);

    internal void StartTelemetry(SessionStatistics statistics)
    {
        if (Settings.Metrics is { } address)
        {
            _metrics = WebListener.Open(
                address,
                path =>
                    path.StartsWith("/metrics", StringComparison.Ordinal)
                        ? new WebAnswer(ClientMetric.Write(statistics.Measure()), WebAnswer.Prometheus)
                        : new WebAnswer("Metrics are at /metrics.\n", Status: WebAnswer.NotFound),
                out string closed
            );
            if (_metrics is null)
                _warn($"rum: RUM_METRICS: {closed}");
        }
        Session.RecoveryTimeout = Settings.FaultTimeout;
        if (_reporter is not null)
        {
            Session.Answered = _reporter.Add;
            _reporter.Start(statistics.Measure, (segment, page) => PageLocations.SilosOf(Session.View, segment, page));
        }
        _reports = true;
    }

    internal void StopTelemetry()
    {
        _metrics?.Dispose();
        if (_reports)
            _reporter?.Dispose();
    }

    public void Dispose() => Close(Session);

    private void Close(CouncilSession? session)
    {
        foreach (BypassRoutes bypass in _bypasses)
            bypass.Stop();
        session?.Close();
        session?.Dispose();
        Clients.Dispose();
        foreach (BypassRoutes bypass in _bypasses)
            bypass.Dispose();
    }

    private BypassRoutes? Keep(BypassRoutes? bypass)
    {
        if (bypass is not null)
            _bypasses.Enqueue(bypass);
        return bypass;
    }

    /// <summary>
    /// What there is to say about silos that are asked through others; null: what was said still holds.
    /// </summary>
    internal static string? RelayNews(long before, long now) =>
        now == before ? null
        : now == 0 ? "rum: all silos are directly reachable again"
        : $"rum: {now} silo{(now == 1 ? " is" : "s are")} unreachable from this process; requests are "
            + $"forwarded through other silos, which is slower. Check the network";

    private static void UseKeys(ClientSettings settings, IReadOnlyList<IPEndPoint> silos)
    {
        try
        {
            ProcessKeys.Use(settings.KeyFile, silos);
        }
        catch (KeyFileException e)
        {
            throw new CallException(RumError.BadConfiguration, $"{ProcessKeys.Variable}: {e.Message}");
        }
    }

    /// <summary>Null unless RUM_PAGE_TRACE names a file.</summary>
    internal static PageTraceWriter? OpenPageTrace(ClientSettings settings)
    {
        string path = settings.PageTrace;
        try
        {
            return path.Length == 0 ? null : new PageTraceWriter(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CallException(RumError.BadConfiguration, $"RUM_PAGE_TRACE: {failure.Message}");
        }
    }

    private static SiloAddresses ReadAddresses(string machines, TimeSpan patience)
    {
        if (machines.Length == 0)
            return new([new IPEndPoint(IPAddress.Loopback, Rum.Core.Configuration.Endpoint.DefaultPort)]);
        MachinesFile? file;
        string error;
        try
        {
            file = HostNames.Read(machines, patience, static waiting => Host.Say($"rum: {waiting}"), out error);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CallException(RumError.BadConfiguration, $"cannot read the machines file: {failure.Message}");
        }
        if (file is null)
            throw new CallException(RumError.BadConfiguration, error);
        if (file.Machines.Count == 0)
            throw new CallException(
                RumError.Unavailable,
                $"{HostNames.WithoutAddress(file)}; correct the name, or use an IP address"
            );
        return SiloAddresses.Of(file);
    }
}
