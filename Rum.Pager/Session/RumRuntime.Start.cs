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
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using Rum.Pager.Telemetry;

namespace Rum.Pager.Session;

// How a runtime is put together.
internal sealed partial class RumRuntime
{
    // What started it and ends it: all its threads and descriptors are as theirs.
    private readonly Workers? _workers = Workers.Current;
    private WebListener? _metrics;
    private OtlpReporter? _reporter;
    private BypassRoutes? _bypass;

    /// <summary>
    /// Connects to the silos and makes everything ready. <paramref name="machines"/> null: RUM_MACHINES, else the local
    /// development silo. Throws <see cref="CallException"/>; nothing is left behind then.
    /// </summary>
    public static RumRuntime Start(string? machines)
    {
        ClientSettings settings = ClientSettings.Read(ClientOverrides.Read);
        // Where the program's threads bring pages themselves, they need the descriptors.
        return Workers.Of(apart: settings.Faults == FaultMode.Handler).Run(() => Start(machines, settings));
    }

    private static RumRuntime Start(string? machines, ClientSettings settings)
    {
        if (settings.Log >= LogLevel.Warn)
        {
            foreach (string line in Variables.Misspelt(Host.Variables()))
                Host.Say(line);
        }
        SiloAddresses addresses = ReadAddresses(machines ?? settings.Machines, settings.StartTimeout);
        try
        {
            return Connect(addresses, settings);
        }
        catch (CallException refused) when (refused.Error == RumError.Forbidden && KeyHasCome(addresses))
        {
            return Connect(addresses, settings);
        }
    }

    // A silo of this machine that was still starting had not left its key yet.
    private static bool KeyHasCome(SiloAddresses silos) =>
        ProcessKeys.Policy is null && NearbyKeys.Find(silos.Current) is not null;

    private static RumRuntime Connect(SiloAddresses addresses, ClientSettings settings)
    {
        UseKeys(settings, addresses.Current);
        SparseAreas.Exposed = SparseAreas.CanLockMuch() && Userfaultfd.IsForUserModeOnly();
        CouncilSession? session = null;
        Pager.Paging.Pager? pager = null;
        RumRuntime? runtime = null;
        long relayed = 0,
            relayedBefore = 0;
        var waits = new WaitNews();
        Action<string> warn = settings.Log >= LogLevel.Warn ? Host.Say : static _ => { };
        BypassRoutes? bypass = BypassPorts.Open(
            settings,
            new BypassOptions
            {
                Mandatory = !settings.DpdkFallback,
                StartTimeout = settings.StartTimeout,
                Warn = warn,
                RoutesAreStale = () => session?.ViewIsStale(),
            },
            out StageTrace? trace
        );
        var transports = new Transports(settings.Transport, settings.UdpPayload, bypass);
        OtlpReporter? reporter = settings.Otlp is { } collector ? new OtlpReporter(collector, warn) : null;
        var silos = new PageClientOptions
        {
            ViewIsStale = () => session?.ViewIsStale(),
            WayIsNarrow = silo =>
            {
                if (settings.Log >= LogLevel.Warn && transports.NarrowNews(silo) is { } news)
                    Host.Say(news);
            },
        };
        var client = new PageClient(settings.Relay ? silos : silos with { RelayAfter = 0 });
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
                settings.Commands is { } gateway
                    ? () => new ControlClient(UdpDriver.Toward([gateway]), [UdpPeer.From(gateway)])
                    : null,
                () => string.Join(", ", addresses.Current),
                $"{Path.GetFileName(Environment.ProcessPath)}:{Environment.ProcessId}",
                settings.Lease,
                settings.StartTimeout,
                view =>
                {
                    client.SetRoutes(transports.RoutesFor(view));
                    runtime?._files.ViewChanged();
                },
                () =>
                {
                    // What holds from one heartbeat to the next: a link that was bad for a moment, or a silo that
                    // waited for a core, isn't worth a word.
                    long now = client.Counters.SilosRelayed,
                        lasting = Math.Min(now, relayedBefore);
                    relayedBefore = now;
                    if (RelayNews(relayed, lasting) is { } news && settings.Log >= LogLevel.Warn)
                        Host.Say(news);
                    relayed = lasting;
                    foreach (string line in waits.Over(MonotonicClock.NowNs))
                        Host.Say(line);
                    return transports.Broken;
                },
                () =>
                {
                    // In this order: whom the heap has told so finds none of its memory any more.
                    pager?.Revoke(RumError.SessionExpired);
                    runtime?.Heap.Revoke(RumError.SessionExpired);
                    runtime?._files.Revoke();
                }
            );
            client.Session = session.Session;
            var options = new PagerOptions
            {
                CacheBytes = settings.CacheBytes,
                Mode = Enum.Parse<PagerMode>(settings.Pager, ignoreCase: true),
                Faults = settings.Faults,
                FaultTimeout = settings.FaultTimeout,
                // Filters such as systemd's ~@resources end a process that changes its scheduling.
                FollowFaults = settings.ShareCpu ?? !ProcessRights.IsFiltered(),
                EvictionBatch = transports.GathersSends ? 16 : 1,
                // Each page by itself, then.
                WindowPages = settings.PageTrace.Length > 0 ? 0 : SlotPool.Run,
                PageTrace = OpenPageTrace(settings.PageTrace),
                FaultSamples = reporter?.Faults,
                Trace = trace,
                Log = Host.Say,
                ShouldReport = trouble =>
                    waits.IsDue(
                        PageLocations.SilosOf(session.View, trouble.Segment, trouble.Page),
                        trouble.WaitedNs,
                        MonotonicClock.NowNs
                    ),
                Describe = (segment, page) => PageLocations.Describe(session.View, segment, page),
            };
            RumError error = Paging.Pager.Start(
                settings.Transport == ClientSettings.Floor ? Floor() : client,
                options,
                out pager,
                out string why
            );
            if (error != RumError.None)
                throw new CallException(error, why);
            foreach (
                string line in Warnings(
                    pager!.UserModeOnly && settings.Faults == FaultMode.Handler,
                    pager.Moves,
                    settings
                )
            )
                Host.Say(line);
            session.Run();
            var files = new SessionFiles(session, settings, silos, waits);
            runtime = new RumRuntime(session, pager!, client, files, settings, transports) { _bypass = bypass };
            pager!.BlockAt = runtime.Heap.BlockAt;
            // Who ended the session before this line found no heap to tell.
            Interlocked.MemoryBarrier();
            if (session.IsEnded)
                runtime.Heap.Revoke(RumError.SessionExpired);
            if (settings.Metrics is { } address)
            {
                runtime._metrics = WebListener.Open(
                    address,
                    path =>
                        path.StartsWith("/metrics", StringComparison.Ordinal)
                            ? new WebAnswer(ClientMetric.Write(runtime.Statistics.Measure()), WebAnswer.Prometheus)
                            : new WebAnswer("Metrics are at /metrics.\n", Status: WebAnswer.NotFound),
                    out string closed
                );
                if (runtime._metrics is null)
                    warn($"rum: RUM_METRICS: {closed}");
            }
            session.RecoveryTimeout = settings.FaultTimeout;
            if (reporter is not null)
            {
                session.Answered = reporter.Add;
                reporter.Start(runtime.Statistics.Measure, (segment, page) =>
                    PageLocations.SilosOf(session.View, segment, page)
                );
                runtime._reporter = reporter;
            }
            return runtime;
        }
        catch
        {
            pager?.Dispose();
            bypass?.Stop();
            session?.Close();
            session?.Dispose();
            client.Dispose();
            bypass?.Dispose();
            throw;
        }
    }

    /// <summary>What the program should know of how its memory works here, a line each.</summary>
    internal static IEnumerable<string> Warnings(bool userModeOnly, bool moves, ClientSettings settings)
    {
        if (settings.Log < LogLevel.Warn)
            yield break;
        if (userModeOnly)
        {
            yield return "rum: userfaultfd is permitted here for user mode only: loads and stores work, "
                + "but system calls (read, write, send) on remote memory that is not resident fail with EFAULT; "
                + "rum_pin it first, or permit /dev/userfaultfd (chmod 666 /dev/userfaultfd)";
        }
        if (!moves)
        {
            yield return "rum: pages are copied, not moved (RUM_PAGER=copy, or a kernel before 6.8): slower, and "
                + "direct I/O (O_DIRECT, io_uring, RDMA) into remote memory is only safe while it is pinned (rum_pin)";
        }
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

    private static PageTraceWriter? OpenPageTrace(string path)
    {
        try
        {
            return path.Length == 0 ? null : new PageTraceWriter(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CallException(RumError.BadConfiguration, $"RUM_PAGE_TRACE: {failure.Message}");
        }
    }

    // What the transport costs is the difference to this; the control plane is the same.
    private static FloorChannel Floor() => new(new FloorStore(HeapReservedBytes));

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
