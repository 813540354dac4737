using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Engines;

namespace Rum.FastPath.Server;

/// <summary>
/// One thread's part of a <see cref="PageServer"/>: its shards, their pool, and its drivers with their keys. Time is an
/// argument of <see cref="Poll"/>, so a simulator can drive it too. It keeps nothing about a request but fragments of
/// unfinished writes; reads and writes are idempotent by page version. Every frame is taken for hostile.
/// </summary>
internal sealed unsafe partial class PageEngine : IPollable
{
    private const int SkippedPollsMax = 7;

    private const long CheapTrafficNs = 50_000;

    private readonly Incarnation _incarnation;
    private readonly PagePool _pool;
    private readonly ServerPort[] _ports;
    private readonly PageServerOptions _options;
    private readonly PollClock _clock = new();
    private readonly StrongBox<PageServerCounters> _counts = new();
    private readonly ServerMailbox _mailbox;
    private readonly PendingDrops _drops;
    private readonly ControlMessages _control;
    private readonly SignsOfLife _signs;
    private readonly CutHold _cuts;
    private readonly Learner _learner;
    private readonly ViewGate _gate;
    private readonly Responder _responder;
    private readonly ReadHandler _reads;
    private readonly WriteHandler _writes;
    private readonly ListHandler _lists;
    private readonly FrameRelay _relay;
    private readonly ProbeHandler _probes;

    // Null in the only engine of a silo.
    private readonly Handoff? _handoff;
    private volatile Keys.SealRule _security;
    private long _servedFrames;
    private long _forwardedFrames;
    private long _cheapTrafficNs = long.MinValue / 2;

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
        (_incarnation, _pool, _options, _security) = (incarnation, pool, options, options.Security);
        EngineLinks.End? links = options.Links?[pool.Place.Index];
        drivers = links is null ? drivers : [.. drivers, new HandoffDriver(links)];
        _ports = [.. drivers.Select(static (driver, i) => new ServerPort(driver, i))];
        _handoff = links is null ? null : new Handoff(links, _ports, _clock, _counts, options.BackPressureNsMax);
        _mailbox = new ServerMailbox(options.QueueMax);
        pool.Wake = WakeUp;
        _drops = new PendingDrops(pool);
        _control = new ControlMessages(_ports, controlSink, incarnation, _mailbox.Wake, options);
        _signs = new SignsOfLife(_ports[0], incarnation, controlSink);
        _relay = new FrameRelay(_ports, options.RelayedPagesPerMs);
        _cuts = new CutHold(pool);
        var routes = first is null ? new CopyRoutes(_ports) : new CopyRoutes(first._ports, through: _ports[^1]);
        _learner = new Learner(incarnation, _mailbox.Wake, pool, routes, options);
        _gate = new ViewGate(incarnation, pool, _learner, _clock, options.ViewIsBehind);
        _responder = new Responder(_gate, _cuts, _ports, _clock, _counts, options, _handoff);
        _reads = new ReadHandler(_gate, _responder, pool, _ports, _clock, _counts);
        _writes = new WriteHandler(_gate, _responder, pool, _clock, _counts, options.AssemblyAgeNsMax, _handoff);
        _lists = new ListHandler(_gate, _responder, pool, _counts);
        _probes = new ProbeHandler(_responder, _clock);
    }

    /// <summary>Frames about pages that were handled, copies included. Its own thread.</summary>
    public long PageFrames { get; private set; }

    /// <summary>Of those, frames of clients.</summary>
    public long ClientFrames { get; private set; }

    long IPollable.PageFrames => PageFrames + ForOthers;

    long IPollable.ClientFrames => ClientFrames + ForOthers;

    // Frames that only passed through, for local programs or for other engines.
    private long ForOthers => _forwardedFrames + (_handoff?.RepliesSent ?? 0);

    /// <summary>
    /// One step: carries out what is in the mailbox, handles a burst from each driver, sends the answers. Returns how
    /// much there was; 0 means that there was nothing to do. <paramref name="nowNs"/> is a monotonic clock in
    /// nanoseconds.
    /// </summary>
    public int Poll(long nowNs)
    {
        // The poll before this one ended just now if it had something to do: nobody waits then. No clock is read for
        // it.
        if (_servedFrames != ClientFrames)
            ServiceTimes.Add(nowNs - _clock.NowNs);
        _servedFrames = ClientFrames;
        _clock.NowNs = nowNs;
        int done = _mailbox.Run();
        _pool.Slots.Holds = true;
        foreach (ServerPort port in _ports)
        {
            if (port.Traits.SendCostsSystemCall && Skips(port))
                continue;
            int here = PollPort(port);
            done += here;
            if (!port.Traits.SendCostsSystemCall && here > 0)
                _cheapTrafficNs = nowNs;
            port.SkippedPolls = here > 0 ? SkippedPollsMax : 0;
        }
        done += _handoff?.Poll() ?? 0;
        if (_options.Forwarder is { Forwarded: var forwarded })
        {
            done += (int)(forwarded - _forwardedFrames);
            _forwardedFrames = forwarded;
        }
        // One thing done, whatever it was: the thread gives way after it where others want its CPU.
        if (_reads.AnswerCopies())
            done++;
        bool allSent = true;
        foreach (ServerPort port in _ports)
            allSent &= port.TxEmpty;
        if (allSent)
        {
            _pool.Slots.Holds = false;
            if (_pool.DoChores(givesBack: nowNs >= _drops.KeepsMemoryUntilNs))
                done++;
            _drops.Complete();
        }
        if (_learner.Active)
            done += _learner.Poll(nowNs);
        _writes.AgeOut();
        _control.AgeOut(nowNs);
        if (nowNs >= _signs.DueNs)
            _signs.Give(_gate.View?.Generation ?? 0, nowNs, ref _counts.Value);
        if (_cuts.IsOver(nowNs))
            _responder.ReleaseHeld();
        return done;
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
        _writes.Dispose();
        _learner.Dispose();
        _lists.Dispose();
    }

    /// <summary>
    /// A look at a socket costs a system call, which a client over shared memory would wait for at every turn: while
    /// there is such traffic, a socket that was empty is left out for a few polls.
    /// </summary>
    private bool Skips(ServerPort port) =>
        port.TxEmpty && _clock.NowNs - _cheapTrafficNs < CheapTrafficNs && port.SkippedPolls++ < SkippedPollsMax;

    private int PollPort(ServerPort port)
    {
        if (!port.Flush() && !port.GivesUp(_clock.NowNs, _options.BackPressureNsMax, ref _counts.Value.AnswersDropped))
            return 0;
        int done = 0;
        if (port.HasPendingRead && !_reads.Continue(port))
            return 1;
        if (port.RxNext == port.RxCount)
        {
            port.Driver.Release();
            port.RxNext = 0;
            port.Lend(_pool.Slots, _clock.NowNs);
            port.RxCount = port.Driver.Receive(port.Rx);
        }
        while (port.RxNext < port.RxCount)
        {
            if (!Handle(port, ref port.Rx[port.RxNext]))
                break;
            port.RxNext++;
            done++;
            if (port.HasPendingRead || port.TxFull)
                break;
        }
        if (port.Flush())
            done += _control.Send(port, _gate.View?.Generation ?? 0, _clock.NowNs, ref _counts.Value);
        return done;
    }
}
