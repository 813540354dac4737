using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Linux;
using Rum.FastPath.Server;
using Rum.Silo.Configuration;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.Http;
using Rum.Silo.Snapshots;
using Rum.Silo.Snapshots.Recovery;
using Rum.Silo.Snapshots.Upkeep;

namespace Rum.Silo;

/// <summary>
/// A silo: page server on its drivers, the control plane, the council where this silo holds it, the place in the
/// cluster, the web pages. Created, started, run until stopped, disposed; each once.
/// </summary>
public sealed partial class SiloNode : IAsyncDisposable
{
    private static readonly TimeSpan HttpRestsAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LeavePatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FilePatience = TimeSpan.FromSeconds(5);

    private readonly SiloSettings _settings;
    private readonly ILogger _log;
    private readonly ILoggerFactory _loggers;
    private readonly Incarnation _incarnation = DrawIncarnation();
    private readonly TaskCompletionSource _defect = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CouncilRouter _council;
    private readonly ControlPlane _control;
    private readonly UsageFeed _usage;
    private readonly ExitReports _exitReports;
    private readonly ExitListener _exits;
    private readonly SparseCensus _census;
    private readonly PageServer _server;
    private readonly PageServerThread _thread;
    private readonly Membership _membership = null!;
    private readonly SnapshotKeeper _snapshots = null!;
    private readonly RecoveryWorker _recovery = null!;
    private readonly UpkeepWorker _upkeep = null!;
    private readonly OldPages? _oldPages;
    private readonly SiloMetrics _metrics;
    private readonly IReadOnlyList<IDriver> _drivers;
    private readonly SiloEngines _engines;
    private readonly DpdkWatch _dpdk;
    private SiloHttp? _http;
    private Storage.DevelopmentKeyKeeper? _devKey;
    private OtlpSender? _otlp;
    private SiloId _self;
    private bool _hasHandedOver;
    private int _disposed;

    private SiloNode(SiloSettings settings, ILoggerFactory loggers, IRequestCarrier? carrier)
    {
        ActiveSwap.RefuseSilo();
        _settings = settings = WithKey(settings);
        _log = loggers.CreateLogger("Rum.Silo");
        _loggers = loggers;
        Plane = new PlaneState(settings, carrier, _log);
        // Sockets before the council: a second silo at the same address must not touch the log.
        _engines = new SiloEngines(settings, engine => _server?.Engines[engine].WakeUp(), _log);
        try
        {
            _drivers = BindDrivers();
        }
        catch
        {
            _engines.Abandon();
            throw;
        }
        PagePool? pool = null;
        CouncilLeader? seat;
        EnginePlacement[] placements;
        try
        {
            placements = _engines.Place(settings.Cpu, NodeOfNic());
            pool = PagePool.ForEngines(
                new PagePoolOptions
                {
                    CapacityBytes = settings.Memory,
                    DirectReads = OffersMemory(),
                    WarmsAhead = true,
                    Engines = _engines.Count,
                    Nodes = [.. placements.Select(static one => one.Node)],
                }
            );
            Offer(pool);
            seat = OpenStore() is { } store ? TakeSeat(store) : null;
        }
        catch
        {
            pool?.Dispose();
            foreach (IDriver driver in _drivers)
                driver.Dispose();
            _engines.Abandon();
            throw;
        }
        _council = new CouncilRouter(Whom(settings, seat is not null), TimeSpan.FromSeconds(2)) { Here = seat };
        _usage = new UsageFeed(_council);
        _exitReports = new ExitReports(_council, TimeProvider.System);
        _exits = new ExitListener(settings, _exitReports.Add, _log);
        Names = new NameAccess(settings);
        Maps = new MapCensus(_incarnation, _council);
        Watchers = new NameWatchers(new NameFeed(_council.AskForGrainAsync, () => HeardDecree));
        _control = new ControlPlane(Plane, () => _council.KnownLeader, _log)
        {
            Usage = _usage,
            Map = () => _membership?.Map,
            Clock = new ClusterClock(TimeProvider.System, () => ClockPeers.Of(_membership)),
            Watchers = Watchers,
            Exits = _exits,
            ReadFile = request => _snapshots?.ReadFile(request) ?? SnapshotKeeper.NotReady,
        };
        if (seat is not null)
            _control.Seat(seat);
        if (settings.SnapshotDirectory is { } snapshots && settings.Memory > 0)
            _oldPages = new OldPages(snapshots, _log);
        _server = new PageServer(
            _incarnation,
            pool,
            _drivers,
            _control,
            new PageServerOptions
            {
                Links = _engines.Links,
                DriversOf = _engines.DriversOf,
                PeerOf = PeerOf,
                BypassTo = BypassTo,
                OldPages = _oldPages,
                Forwarder = _sharedPort?.Agent,
                Security = settings.Security,
                ShardLearned = () => _membership?.NewsSoon(),
                ViewIsBehind = () => _membership?.News(),
            }
        );
        _thread = new PageServerThread(_server, Fail, placements);
        _dpdk = new DpdkWatch(_drivers, _log);
        _control.Start(_server, _council);
        _census = new SparseCensus(_incarnation, _server, _usage);
        _membership = new Membership(Describe(), _council, _server, _log)
        {
            Joined = silo =>
            {
                _self = silo;
                if (_council.Here is { } here)
                    here.OwnSilo = silo;
            },
            PeerOf = PeerOf,
            Turned = () =>
            {
                _control.CountProgress();
                _devKey?.Check();
                TakeCensus();
                RenewKeys();
            },
            DpdkLinksDown = () => _dpdk.LinksDown,
            Secured = Obey,
            Plane = Plane,
            Pause = new WritePauseFeed(_council, _server, _log),
            StartedMs = new StartTime(TimeProvider.System).EarliestMs,
            Keys = Security is null ? null : new KeyFeed(Security, () => _membership?.News()),
            Viewed = view =>
            {
                Belong(view);
                _oldPages?.Follow(view);
            },
            SnapshotsChanged = () =>
            {
                _snapshots?.News();
                _recovery?.News();
                _upkeep?.News();
            },
            Seat = () => _council.Here?.Seat ?? 0,
            Beside = () => _council.Here?.Stall ?? Plane.ReadinessTrouble,
        };
        if (seat is not null)
            (seat.News, seat.OwnFacts, seat.Surveyed) = (NotifyMembership, () => _membership.Facts, TakeCensus);
        _snapshots = new SnapshotKeeper(
            new SnapshotOptions(settings.SnapshotDirectory, settings.SnapshotEvery, settings.SnapshotKeep),
            _council,
            _server,
            _membership,
            _log
        )
        {
            Saved = path => _oldPages?.TryUse(path),
        };
        _recovery = new RecoveryWorker(
            _snapshots.Shelf,
            _council,
            _server,
            _membership,
            ConnectForFiles,
            _log,
            TimeProvider.System
        );
        _upkeep = new UpkeepWorker(
            _snapshots.Shelf,
            _council,
            _membership,
            _incarnation,
            ConnectForFiles,
            _log,
            TimeProvider.System
        )
        {
            HasSchedule = settings.SnapshotEvery > TimeSpan.Zero,
            SavesOnStop = settings.SnapshotOnStop,
        };
        _metrics = new SiloMetrics(settings.Name, _server, [.. _drivers, .. _engines.OtherDrivers], _control, _council);
        _metrics.AddSnapshotInterval(settings.SnapshotEvery);
        _metrics.AddPlane(Plane);
        _metrics.AddWatchers(Watchers);
        if (settings.Dpdk is not null)
            _metrics.AddDpdk(() => _dpdk.LinksDown, _server);
    }

    /// <summary>Ready: a member that serves a view and that the council answers.</summary>
    public bool Ready => _membership.Ready;

    /// <summary>Its settings.</summary>
    public SiloSettings Settings => _settings;

    /// <summary>The council, here or elsewhere.</summary>
    internal ICouncil Council => _council;

    /// <summary>The same, with its connections for grains.</summary>
    internal CouncilRouter Router => _council;

    /// <summary>Its place in the cluster: number and view.</summary>
    internal Membership Membership => _membership;

    internal ClusterClock Clock => _control.Clock!;

    /// <summary>What answers below /dashboard, null for nothing.</summary>
    public Microsoft.AspNetCore.Http.RequestDelegate? Dashboard { get; set; }

    /// <summary>Who sees names on its HTTP endpoints.</summary>
    internal NameAccess Names { get; }

    /// <summary>Reports the figures of the maps that it serves.</summary>
    internal MapCensus Maps { get; }

    /// <summary>The programs that watch names here.</summary>
    internal NameWatchers Watchers { get; }

    // Null while it is out of touch with the council, or has left. Waiting for Orleans does not count.
    private ulong? HeardDecree =>
        _membership is { Map: not null, Id.Value: not 0 } it && (it.Ready || it.Trouble == Plane.ReadinessTrouble)
            ? it.Decree
            : null;

    /// <summary>Its control plane.</summary>
    internal PlaneState Plane { get; }

    /// <summary>Times that it found a silo unresponsive as the council's leader.</summary>
    internal long SilosMissed => _council.Here?.Counters.SilosMissed ?? 0;

    /// <summary>When it is stopped, it stays in the cluster until this task has ended.</summary>
    internal Task LeavesAfter { get; set; } = Task.CompletedTask;

    /// <summary>Its counters.</summary>
    internal SiloMetrics Metrics => _metrics;

    /// <summary>
    /// Binds sockets, reads the log, starts the threads. Throws <see cref="SiloStartException"/> or
    /// <see cref="CouncilStoreException"/>.
    /// </summary>
    /// <param name="settings">Its settings.</param>
    /// <param name="loggers">Where it logs.</param>
    public static SiloNode Create(SiloSettings settings, ILoggerFactory loggers) => Create(settings, loggers, null);

    /// <summary>With a carrier for the commands of programs; null: they go straight to the council.</summary>
    internal static SiloNode Create(SiloSettings settings, ILoggerFactory loggers, IRequestCarrier? carrier)
    {
        SupportedPlatform.Require("A silo");
        if (!Cohosting.TryAddSilo())
            throw new SiloStartException(
                "this process accesses remote memory with plain loads (RumMemory.Span, DangerousGetSpan), which would "
                    + "deadlock with a silo in the same process at a garbage collection. Run the silo in a process of "
                    + "its own, or use Read, Write and pins"
            );
        try
        {
            return new(settings, loggers, carrier);
        }
        catch
        {
            Cohosting.RemoveSilo();
            throw;
        }
    }

    /// <summary>Starts the web pages.</summary>
    public async Task StartAsync(ILoggerFactory loggers, CancellationToken stop)
    {
        if (_settings is { Dev: true, FindsKey: true, KeyFile: { } devKey })
            _devKey = new Storage.DevelopmentKeyKeeper(devKey, Ways);
        var here = new LocalView(_settings.Name, _incarnation.ToString(), _metrics, _server.ServiceTimes, _council)
        {
            Server = _server,
        };
        if (_settings.Otlp is not null)
        {
            var readings = new SiloReadings(_membership, _council, here, _metrics);
            _otlp = new OtlpSender(_settings.Otlp, "rum-silo", _settings.Name, readings.ReadAsync, loggers);
        }
        if (_settings.Http is not null)
        {
            if (!IPAddress.IsLoopback(_settings.Http.Address) && _settings.HttpToken.Length == 0)
                LogOpenPages(_settings.Http.ToString());
            _http = new SiloHttp(
                _settings.Http,
                _settings.HttpToken,
                _membership,
                _council,
                here,
                _metrics,
                loggers,
                () => Dashboard,
                HttpRestsAfter
            )
            {
                Password = _settings.Orleans.DashboardPassword,
                Names = Names,
            };
            await _http.StartAsync(stop);
        }
        string transports = string.Join(", ", _drivers.Select(d => d.Traits.Name));
        LogStarted(
            _settings.Name,
            _settings.Self.ToString(),
            Core.Configuration.ByteSize.Format(_settings.Memory),
            transports,
            _incarnation.ToString()
        );
    }

    /// <summary>
    /// Keeps the silo's place in the cluster until stopped; <paramref name="serving"/> is called once, when it has it.
    /// </summary>
    public async Task RunAsync(Action serving, CancellationToken stop)
    {
        // The silo serves and says that it lives until the handover and the last snapshot have ended.
        using var end = new CancellationTokenSource();
        using CancellationTokenRegistration stopped = stop.Register(() => _ = EndAsync(end));
        Task keeper = BackgroundTasks.WhenAll(
            _log,
            ("memory checks", new MemoryWatch(_settings, _server, _membership, _log).RunAsync(end.Token)),
            ("snapshots", _snapshots.RunAsync(end.Token)),
            ("recovery", _recovery.RunAsync(end.Token)),
            ("notifications", Watchers.Feed.RunAsync(end.Token)),
            ("snapshot repair", _upkeep.RunAsync(end.Token)),
            ("exit detection", _exits.RunAsync(end.Token)),
            ("exit reports", _exitReports.RunAsync(end.Token)),
            ("usage reports", _usage.RunAsync(end.Token))
        );
        Task member = _membership.RunAsync(end.Token);
        Task first = await Task.WhenAny(member, _membership.Serving, _defect.Task);
        if (first == _membership.Serving)
        {
            serving();
            await Task.WhenAny(member, _defect.Task);
        }
        if (_defect.Task.IsFaulted)
            await _defect.Task;
        await member.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await end.CancelAsync();
        await keeper;
        await member;
        LogStopping();
        using var patience = new CancellationTokenSource(LeavePatience);
        if (!_hasHandedOver)
            _membership.WarnOfPages();
        await _membership.LeaveAsync(patience.Token);
    }

    private async Task EndAsync(CancellationTokenSource end)
    {
        _membership.NoteStopping();
        try
        {
            var self = new SiloLife(_self, _incarnation);
            bool othersStay =
                _membership.Map?.View.Members.Count(IsRunning) > 1 && _membership.Pause is not { IsAllSaved: true };
            if (_settings.HandOver > TimeSpan.Zero && othersStay)
                _hasHandedOver = await new Handover(_council, self, TimeProvider.System, _log).RunAsync(
                    _settings.HandOver
                );
            if (_settings.SnapshotOnStop && _membership.Map is not null)
            {
                LogLastSnapshot();
                var last = new LastSnapshot(_council, _snapshots, _membership, self, TimeProvider.System);
                if (await last.MakeAsync())
                    LogLastSnapshotSaved();
                else
                    LogNoLastSnapshot("rum snapshot list says why");
            }
        }
        catch (Exception e)
            when (e is CouncilUnreachableException or CouncilRefusedException or OperationCanceledException)
        {
            LogNoLastSnapshot(e is OperationCanceledException ? "it took too long; check the disks" : e.Message);
        }
        finally
        {
            await LeavesAfter.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await end.CancelAsync();
        }

        static bool IsRunning(Member silo) => silo.State is MemberState.Up or MemberState.Draining;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        if (_otlp is not null)
            await _otlp.DisposeAsync();
        if (_http is not null)
            await _http.DisposeAsync();
        _metrics.Dispose();
        _devKey?.Dispose();
        WithdrawKey();
        _control.Dispose();
        _exits.Dispose();
        _council.Here?.Dispose();
        _council.Dispose();
        _dpdk.Dispose();
        _thread.Dispose();
        Cohosting.RemoveSilo();
        _oldPages?.Dispose();
        LogStopped();
    }

    // Whom this silo asks for the council. One without a seat that asked itself would wait for itself.
    private static SiloAddresses Whom(SiloSettings settings, bool seat)
    {
        // DNS may not list this silo yet.
        IEnumerable<IPEndPoint> Asked(IEnumerable<IPEndPoint> silos) =>
            seat || settings.IsAlone
                ? silos.Union([settings.Self]).Select(silo => silo.Equals(settings.Self) ? settings.LocalAddress : silo)
                : silos.Except([settings.Self]);
        return new(Asked(settings.Silos), settings.ResolveSilos is { } resolve ? () => Asked(resolve()) : null);
    }

    private static RemoteCouncil ConnectForFiles(Member silo) => new(IPEndPoint.Parse(silo.Endpoint), FilePatience);

    private Member Describe() =>
        new(
            default,
            _settings.Name,
            _incarnation,
            _settings.Self.ToString(),
            _settings.HttpUrl,
            _sharedPath,
            FastPath.Linux.BootId.Value,
            PublishedMac(),
            _settings.Label,
            _settings.Memory,
            Council: false
        );

    // Silos always reach each other by UDP, which is their first driver.
    private static PeerAddress? PeerOf(Member member) =>
        System.Net.IPEndPoint.TryParse(member.Endpoint, out System.Net.IPEndPoint? endpoint)
            ? UdpPeer.From(endpoint)
            : null;

    private void Fail(Exception defect)
    {
        LogDefect(defect);
        _defect.TrySetException(defect);
    }

    private static Incarnation DrawIncarnation()
    {
        ulong drawn;
        do drawn = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8));
        while (drawn == 0);
        return new Incarnation(drawn);
    }

    [LoggerMessage(
        1,
        LogLevel.Information,
        "silo {Name} at {Address} offers {Memory} over {Transports}, incarnation {Incarnation}"
    )]
    private partial void LogStarted(string name, string address, string memory, string transports, string incarnation);

    [LoggerMessage(12, LogLevel.Information, "making a last snapshot before the end")]
    private partial void LogLastSnapshot();

    [LoggerMessage(
        378,
        LogLevel.Information,
        "the last snapshot is saved; named segments will return from it if needed"
    )]
    private partial void LogLastSnapshotSaved();

    [LoggerMessage(13, LogLevel.Error, "no last snapshot could be made: {Reason}")]
    private partial void LogNoLastSnapshot(string reason);

    [LoggerMessage(2, LogLevel.Information, "stopping")]
    private partial void LogStopping();

    [LoggerMessage(3, LogLevel.Information, "stopped")]
    private partial void LogStopped();

    [LoggerMessage(4, LogLevel.Information, "initialized cluster {Cluster} in {Directory}")]
    private partial void LogBorn(Guid cluster, string directory);

    [LoggerMessage(5, LogLevel.Warning, "{Message}")]
    private partial void LogStore(string message);

    [LoggerMessage(6, LogLevel.Critical, "the silo is exiting because of an internal error")]
    private partial void LogDefect(Exception defect);

    [LoggerMessage(7, LogLevel.Warning, "no shared memory: {Reason}; clients on this machine use UDP")]
    private partial void LogNoSharedMemory(string reason);

    [LoggerMessage(
        9,
        LogLevel.Warning,
        "the HTTP endpoints at {Address} need no token and expose addresses, segment keys and sizes, "
            + "and client names (no contents); set http-token, or --http 127.0.0.1:PORT"
    )]
    private partial void LogOpenPages(string address);
}
