using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;

namespace Rum.FastPath.Server;

/// <content>Its parts, and what other threads ask or read of it.</content>
internal sealed partial class PageEngine
{
    private readonly PagePool _pool;
    private readonly PageServerOptions _options;
    private readonly ServerMailbox _mailbox;
    private readonly PendingDrops _drops;
    private readonly ControlMessages _control;
    private readonly SignsOfLife _signs;
    private readonly CutHold _cuts;
    private readonly Learner _learner;
    private readonly WriteAssemblies _assemblies;
    private readonly SegmentHandler _segments;
    private readonly CopyScheduler _copies;
    private readonly ListHandler _lists;
    private readonly FrameRelay _relay;
    private readonly ProbeHandler _probes;
    private volatile Keys.SealRule _security;

    /// <summary>Takes over the drivers. Other silos are reached through <paramref name="first"/>, if any.</summary>
    public PageEngine(
        Incarnation incarnation,
        PagePool pool,
        IReadOnlyList<IDriver> drivers,
        IControlSink? controlSink,
        PageServerOptions options,
        PageEngine? first
    )
    {
        (_pool, _options, _security) = (pool, options, options.Security);
        EngineLinks.End? links = options.Links?[pool.Place.Index];
        drivers = links is null ? drivers : [.. drivers, new HandoffDriver(links)];
        _ports = [.. drivers.Select(static (driver, i) => new ServerPort(driver, i))];
        _handoff = links is null ? null : new Handoff(links, _ports, _state, options.BackPressureNsMax);
        _mailbox = new ServerMailbox(options.QueueMax);
        pool.Wake = WakeUp;
        _drops = new PendingDrops(pool);
        _control = new ControlMessages(_ports, controlSink, incarnation, _mailbox.Wake, options);
        _signs = new SignsOfLife(_ports[0], incarnation, controlSink);
        _relay = new FrameRelay(_ports, options.RelayedPagesPerMs);
        _cuts = new CutHold(pool);
        var routes = first is null ? new CopyRoutes(_ports) : new CopyRoutes(first._ports, through: _ports[^1]);
        _learner = new Learner(incarnation, _mailbox.Wake, pool, routes, options);
        _gate = new PageGate(incarnation, pool, _learner, _state, options.ViewIsBehind);
        _responder = new Responder(_gate, _cuts, _ports, _state, options);
        _assemblies = new WriteAssemblies(pool, options.AssemblyAgeNsMax);
        _pages = new PageHandler(pool, _responder, _assemblies, _state);
        _segments = new SegmentHandler(_gate, _responder, pool, _cuts, _state, _handoff);
        _copies = new CopyScheduler(_gate, _responder, _pages, pool, _ports, _state);
        _lists = new ListHandler(_gate, _responder, pool, _state);
        _probes = new ProbeHandler(_responder, _state);
    }

    public EnginePlace Place => _pool.Place;

    public PageGate Gate => _gate;

    /// <summary>The view in force, null before the first.</summary>
    public ServerView? View => _gate.View;

    public Learner Learner => _learner;

    public ControlMessages Control => _control;

    public SignsOfLife Signs => _signs;

    public ProbeHandler Probes => _probes;

    public ref readonly PageServerCounters Counters => ref _state.Counters;

    public TimeHistogram ServiceTimes { get; } = new();

    public PageSamples Samples { get; } = new();

    public Keys.SealRule Security
    {
        get => _security;
        set => _security = value;
    }

    /// <summary>Whether silos that learn from this one wait for a turn. Its own thread.</summary>
    public bool HasCopiesWaiting => Array.Exists(_ports, static port => port.Copies.Count > 0);

    /// <summary>Its own thread.</summary>
    public IEnumerable<QueueLength> Queues =>
        [
            new("operations", _mailbox.Count, _options.QueueMax),
            .. _control.Queues,
            new("drops", _drops.Count, _options.QueueMax),
            _cuts.Queue,
        ];

    /// <summary>These are for its own thread, in an operation that was posted.</summary>
    public void SetView(ServerView view)
    {
        if (_gate.View != null && _gate.View.Decree >= view.Decree)
            return;
        // What is held is held for the replicas of the old view.
        _responder.ReleaseHeld();
        _gate.Set(view);
    }

    public void PauseWrites(HashSet<ulong> segments) => _gate.Paused = segments.Count == 0 ? null : segments;

    public void StartSigns(SiloId silo, PeerAddress[] peers) => _signs.Start(silo, peers, _state.NowNs);

    public void EndCut(ulong cut)
    {
        if (_pool.Cut == cut && _cuts.Cut != cut)
            _pool.EndCut();
    }

    /// <summary>Calls back when the slots of all that has been dropped are free again.</summary>
    public void WhenFreed(Action freed) => _drops.Add(freed, _state.NowNs);

    /// <summary>Runs something short on its thread, between two bursts. Any thread.</summary>
    /// <exception cref="InvalidOperationException">The mailbox is full: the thread doesn't run.</exception>
    public void Post(Action<PagePool> operation, Action<Exception> refused) =>
        _mailbox.Post(() =>
        {
            try
            {
                operation(_pool);
            }
            catch (ArgumentException wrong)
            {
                refused(wrong);
            }
        });

    /// <summary>The same with a result.</summary>
    public Task<T> RunAsync<T>(Func<PagePool, T> operation)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(pool => done.SetResult(operation(pool)), done.SetException);
        return done.Task;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _mailbox.Close();
        _drops.CompleteAll();
        _control.Dispose();
        _mailbox.Dispose();
        foreach (ServerPort port in _ports)
        {
            port.Dispose();
            port.Driver.Dispose();
        }
        _assemblies.Dispose();
        _learner.Dispose();
        _lists.Dispose();
    }
}
