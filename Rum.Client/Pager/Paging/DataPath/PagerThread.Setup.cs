using Rum.Core;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;

namespace Rum.Pager.Paging;

// How an engine's thread is made and ended, and the calls that other threads make to it.
internal sealed partial class PagerThread : IDisposable
{
    // A silo that needs longer is in trouble, and the faults of all others are waiting.
    private const long QuiesceNs = 50_000_000;

    private readonly EngineContext _context;
    private readonly PagerOptions _options;
    private readonly LaneSet _lanes;
    private readonly IPageChannel _channel;
    private readonly LinuxPageMapper _mapper;
    private readonly FaultReader _reader;
    private readonly CommandPages _commands;
    private readonly LockTripwire _tripwire;
    private readonly PagerReports _reports;
    private readonly ProgramIo? _io;
    private readonly PagerEngine _engine;
    private readonly Thread _thread;
    private readonly SemaphoreSlim _resume = new(0);
    private readonly WorkerPool _pool = new();
    private WorkerThreads? _workers;
    private CpuPlacement? _placement;
    private long _managedBytes;
    private bool _resumed;

    internal PagerThread(EngineContext context, LaneSet lanes, IPageChannel channel)
    {
        (_context, _options, _lanes) = (context, context.Options, lanes);
        _channel = lanes.Home == 0 && _options.Workers.Most > 0 ? new WorkerChannel(channel, _pool) : channel;
        _faults = context.Inline?.Faults;
        _commandUffd = context.Inline?.Commands ?? context.Descriptors[lanes.Home];
        bool startsOnLoad = _options.EnginesAtStart < lanes.Count;
        try
        {
            _mapper = new(context, lanes.Home, PagerEngine.SlotsFor(context.CachePages));
            _reader = new FaultReader(context.Descriptors, lanes, hasInbox: startsOnLoad && lanes.Home != 0);
            _commands = new CommandPages(_commandUffd);
            _tripwire = new LockTripwire(_commandUffd, _mapper);
            _reports = new PagerReports(context, _commands);
            _io = _options.ChecksIo ? new ProgramIo(context, _reports) : null;
            _engine = new PagerEngine(
                _mapper,
                _channel,
                _reports,
                new PagerEngineOptions
                {
                    CachePages = context.CachePages,
                    FaultTimeoutNs = (long)(_options.FaultTimeout.TotalMilliseconds * 1e6),
                    GoneTimeoutNs = (long)(_options.GoneTimeout.TotalMilliseconds * 1e6),
                    EvictionBatch = _options.EvictionBatch,
                    WindowPages = _options.WindowPages,
                    Hash = context.Hash,
                    PageTrace = _options.PageTrace,
                    FaultSamples = _options.FaultSamples,
                    Defect = _options.Defect,
                    Lanes = lanes,
                    Pins = context.Pins,
                    Io = _io,
                    Fenced = context.Alarm is { } alarm ? alarm.NoteFenced : null,
                }
            );
        }
        catch
        {
            DisposeParts();
            throw;
        }

        Load = startsOnLoad ? new EngineLoad(lanes, context.Descriptors.LaneOf) : null;
        Action run = _faults is null ? Run : RunInline;
        _thread = new Thread(() => RunWhenResumed(run))
        {
            IsBackground = true,
            Name = lanes.Home == 0 ? "rum-pager" : $"rum-pager-{lanes.Home}",
        };
    }

    internal PagerEngine Engine => _engine;

    internal LaneSet Lanes => _lanes;

    /// <summary>Null where the load starts no engines.</summary>
    internal EngineLoad? Load { get; }

    internal PagerStatistics Measure(long[]? faultTimes) =>
        _engine.Statistics(Volatile.Read(ref _managedBytes), faultTimes) with
        {
            Workers = _pool.Count,
        };

    /// <summary>Starts the threads, which can fail. The engine waits for <see cref="Resume"/>.</summary>
    internal void Start()
    {
        if (_faults is not null)
        {
            _commandUffd.SetNonBlocking(true);
            s_inline = this;
        }
        else
        {
            _mapper.SelfFaultHandler = new(_context.Descriptors, _lanes, _reader.Inbox, _mapper);
            if (_options.FollowFaults && _commandUffd.HasThreadId && IdleClass.Open(TakeOverThread) is { } idle)
                _placement = new CpuPlacement(idle);
        }

        if (_channel is WorkerChannel)
            _workers = WorkerThreads.Open(_pool, _options.Workers, _options.OpenChannel!, _context.Log);
        _workers?.StartChosen();
        _thread.Start();
    }

    internal void Resume()
    {
        _engine.BlockAt = _context.BlockAt;
        _resumed = true;
        _resume.Release();
    }

    /// <summary>A command to fill in and pass to <see cref="Call(PagerCommand)"/>.</summary>
    internal PagerCommand Claim(PagerCommandKind kind, nint address = 0, long length = 0)
    {
        PagerCommand command = _commands.Claim(kind);
        (command.Address, command.Length) = (address, length);
        return command;
    }

    internal RumError Call(PagerCommand command) => _commands.Call(command, out _, out _);

    internal RumError Call(PagerCommand command, out nint address, out Incarnation silent) =>
        _commands.Call(command, out address, out silent);

    /// <inheritdoc cref="IPager.Revoke"/>
    internal void Revoke(RumError why, nint address)
    {
        PagerCommand command = _commands.ClaimReserved(PagerCommandKind.Revoke);
        (command.Why, command.Address) = (why, address);
        Call(command);
    }

    /// <inheritdoc cref="EngineShare.Attach"/>
    internal RumError Attach(Region region) => (RumError)RunHere((engine, _) => (long)engine.Share.Attach(region));

    /// <inheritdoc cref="EngineShare.CloseFenced"/>
    internal void CloseFenced() => RunHere(static (engine, _) => engine.Share.CloseFenced());

    /// <inheritdoc cref="EngineShare.Give"/>
    internal int GiveCapacity(int pages) => (int)RunHere(static (engine, most) => engine.Share.Give((int)most), pages);

    /// <inheritdoc cref="EngineShare.Take"/>
    internal void TakeCapacity(int pages) => RunHere(static (engine, more) => engine.Share.Take((int)more), pages);

    /// <summary>Moves the lanes of a waiting engine to it. False: requests did not end in time.</summary>
    internal bool TryHandOver(PagerThread other) => RunHere((_, _) => HandOver(other) ? 1 : 0) != 0;

    /// <summary>Ends the thread and leaves everything mapped.</summary>
    internal void Stop()
    {
        if (_resumed)
            Call(_commands.ClaimReserved(PagerCommandKind.Stop));
        else
            _resume.Release();
        if (_thread.IsAlive)
            _thread.Join();
        _workers?.Dispose();
        _placement?.Dispose();
    }

    /// <summary>After <see cref="Stop"/>: closes every region, without writing back.</summary>
    public void Dispose()
    {
        if (_faults is null)
            _engine.Dispose();
        else
            EndInline();
        DisposeParts();
    }

    // Also after a constructor that failed, when some are missing.
    private void DisposeParts()
    {
        _mapper?.SelfFaultHandler?.Dispose();
        _io?.Dispose();
        _commands?.Dispose();
        _tripwire?.Dispose();
        _reader?.Dispose();
        _mapper?.Dispose();
        _resume.Dispose();
    }

    private void RunWhenResumed(Action run)
    {
        _resume.Wait();
        if (_resumed)
            RunOrAbort(run);
    }

    private long RunHere(Func<PagerEngine, long, long> work, long argument = 0)
    {
        PagerCommand command = _commands.ClaimReserved(default);
        (command.Work, command.Length) = (work, argument);
        Call(command, out nint result, out _);
        return result;
    }

    // No fault is read meanwhile, so the requests come to an end.
    private bool HandOver(PagerThread other)
    {
        for (long end = _mapper.NowNs + QuiesceNs; !_engine.Share.TryQuiesce(); )
        {
            if (_mapper.NowNs > end)
                return false;
            if (!_engine.Step(_mapper.NowNs))
                _ = Scheduling.sched_yield();
        }

        if (!_engine.Share.TryHandOver(other._engine.Share, other._lanes.Mask, _context.SharePagesMin))
            return false;
        _context.Descriptors.Steers = true;
        _reader.FollowLanes();
        for (int lane = 0; lane < _lanes.Count; lane++)
            if (other._lanes.Has(lane))
                _context.Inboxes[lane] = other._reader.Inbox;
        return true;
    }

    /// <summary>
    /// The pager thread can't leave the idle class: after its next fault the calling one is the pager.
    /// </summary>
    private void TakeOverThread()
    {
        _retires = true;
        _thread.Join();
        _retires = false;
        Thread.CurrentThread.Name = _thread.Name;
        _mapper.SelfFaultHandler?.PagerChanged();
        RunOrAbort(Run);
    }

    // A pager that goes on after a broken invariant corrupts memory, and one that stops silently hangs the program.
    internal void RunOrAbort(Action run)
    {
        try
        {
            run();
        }
        catch (Exception e)
        {
            Abort(this, e);
        }
    }

    private static void Abort(PagerThread? pager, Exception failure)
    {
        // If the program has closed our descriptors, this call ends the process and names that as the cause.
        pager?._faults?.Watch();
        if (ResourceLimits.Explain(failure) is not { } limit)
            Environment.FailFast($"rum: internal error in the pager; aborting the process: {failure}", failure);
        else
            (pager?._context.Log ?? Console.Error.WriteLine)(
                $"rum: exiting because remote pages can no longer be fetched: {limit} ({failure.Message})"
            );
        ResourceLimits.ExitNow(1);
    }
}
