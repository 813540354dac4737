using System.Runtime.CompilerServices;
using Rum.Core;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <summary>
/// The replica: answers page requests from a <see cref="PagePool"/> over any number of drivers. One thread owns it and
/// drives it by
/// <see cref="Poll"/> (see <see cref="PageServerThread"/>); time is an argument, so a simulator can drive it too. Other
/// threads reach it through
/// the members of the mailbox: <see cref="SetViewAsync"/>, <see cref="RunAsync"/>, the drops, <see cref="Answer"/>. It
/// keeps nothing about a request but fragments of unfinished writes; reads and writes are idempotent by page version.
/// Every frame is taken for hostile.
/// </summary>
public sealed unsafe partial class PageServer : IDisposable, IPollable
{
    /// <summary>Acknowledgements are held for a cut for so long at most, nanoseconds; then there is none.</summary>
    public const long HoldNsMax = 50_000_000;

    private const int SkippedPollsMax = 7;

    private const long CheapTrafficNs = 50_000;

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
    private volatile Keys.SealRule _security;
    private long _servedFrames;
    private long _forwardedFrames;
    private long _cheapTrafficNs = long.MinValue / 2;

    /// <summary>A server that isn't ready until it has its first view. Takes over the pool and the drivers.</summary>
    public PageServer(
        Incarnation incarnation,
        PagePool pool,
        IReadOnlyList<IDriver> drivers,
        IControlSink? controlSink = null,
        PageServerOptions? options = null
    )
    {
        Invariant.Check(incarnation.Value != 0);
        Incarnation = incarnation;
        _pool = pool;
        _pool.Window?.Serve(incarnation);
        _options = options ?? new PageServerOptions();
        _security = _options.Security;
        _ports = new ServerPort[drivers.Count];
        for (int i = 0; i < _ports.Length; i++)
            _ports[i] = new ServerPort(drivers[i], i);
        _mailbox = new ServerMailbox(_options.QueueMax);
        _drops = new PendingDrops(pool);
        _control = new ControlMessages(_ports, controlSink, incarnation, _mailbox.Wake, _options);
        _signs = new SignsOfLife(_ports[0], incarnation, controlSink);
        _relay = new FrameRelay(_ports, _options.RelayedPagesPerMs);
        _cuts = new CutHold(_pool);
        _learner = new Learner(incarnation, _mailbox.Wake, pool, new CopyRoutes(_ports), _options);
        _gate = new ViewGate(incarnation, pool, _learner, _clock, _options.ViewIsBehind);
        _responder = new Responder(_gate, _cuts, _ports, _clock, _counts, _options);
        _reads = new ReadHandler(_gate, _responder, pool, _ports, _clock, _counts);
        _writes = new WriteHandler(_gate, _responder, pool, _clock, _counts, _options.AssemblyAgeNsMax);
        _lists = new ListHandler(_gate, _responder, pool, _counts);
        _probes = new ProbeHandler(_responder, _clock);
    }

    /// <summary>Shards that were learned under the view in force, for the council to put in sync. Any thread.</summary>
    public IReadOnlyList<(ShardId Shard, uint Epoch)> Learned => _learner.Learned;

    /// <summary>Whether there is something to learn still: it must be polled for its time-outs. Any thread.</summary>
    public bool IsLearning => _learner.Active;

    /// <summary>Pages that were copied from other silos since the start. Any thread.</summary>
    public long PagesLearned => _learner.PagesLearned;

    /// <summary>Pages among those that this silo had in files at the lead's versions. Any thread.</summary>
    public long PagesRecalled => _learner.PagesRecalled;

    /// <summary>Whether silos that learn from this one wait for a turn. Owner's thread.</summary>
    public bool HasCopiesWaiting => Array.Exists(_ports, static port => port.Copies.Count > 0);

    /// <summary>This incarnation of the silo.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>What it does with frames that aren't sealed, as it says to who asks. Any thread.</summary>
    public Keys.SealRule Security
    {
        get => _security;
        set => _security = value;
    }

    /// <summary>The decree of the view in force, 0 before the first. Any thread.</summary>
    public ulong ViewDecree => _gate.View?.Decree ?? 0;

    /// <summary>
    /// Frames about pages that were handled, copies included: what the owner of the thread takes for traffic. Owner's
    /// thread.
    /// </summary>
    internal long PageFrames { get; private set; }

    /// <summary>Of those, frames of clients. Owner's thread.</summary>
    internal long ClientFrames { get; private set; }

    long IPollable.PageFrames => PageFrames + _forwardedFrames;

    long IPollable.ClientFrames => ClientFrames + _forwardedFrames;

    /// <summary>Programs that report that they cannot reach this silo over DPDK. Any thread.</summary>
    internal int CountFallbacks(long nowNs) => _probes.CountFallbacks(nowNs);

    /// <summary>Counters. Any thread.</summary>
    public ref readonly PageServerCounters Counters => ref _counts.Value;

    /// <summary>
    /// How long polls took that answered page requests: from looking for a burst of frames until their answers were
    /// with the driver. Any thread.
    /// </summary>
    public TimeHistogram ServiceTimes { get; } = new();

    /// <summary>Whose pages those were, and of which segments. Any thread.</summary>
    public PageSamples Samples { get; } = new();

    /// <summary>What the pool holds. Any thread; the fields may be a moment apart.</summary>
    public PagePoolStatistics PoolStatistics => _pool.Statistics;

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
        _pool.Dispose();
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
            Handle(port, ref port.Rx[port.RxNext++]);
            done++;
            if (port.HasPendingRead || port.TxFull)
                break;
        }
        if (port.Flush())
            done += _control.Send(port, _gate.View?.Generation ?? 0, _clock.NowNs, ref _counts.Value);
        return done;
    }
}
