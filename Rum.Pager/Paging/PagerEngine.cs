using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// Makes and steps the parts that decide about faults, prefetch, eviction, write-back and commands. Without thread,
/// clock or system call of its own: one owner feeds it faults and commands, calls <see cref="Step"/>, and gives it a
/// machine (<see cref="IPageMapper"/>) and pages (<see cref="IPageChannel"/>). Allocates nothing after start but
/// per region.
/// </summary>
/// <remarks>
/// Invariant: unbacked + backed slots + resident pages == CachePages, so the cache limit is kept exactly. A page's only
/// current copy is where its word says; a slot is reused only after the write of its image was acknowledged.
/// </remarks>
public sealed class PagerEngine : IDisposable
{
    private const int CompletionBatch = 64;

    private readonly IPageChannel _channel;
    private readonly PagerEngineOptions _options;
    private readonly PageCompletion[] _completions = new PageCompletion[CompletionBatch];
    private readonly PagerCounts _counts = new();
    private readonly PagerAlarm _alarm = new();
    private readonly CacheMemory _cache;
    private readonly ResidentTable _residents;
    private readonly ResidentPins _pins;
    private readonly FaultWaiters _waiters;
    private readonly WriteBackSender _sender;
    private readonly Evictor _evictor;
    private readonly Rescues _rescues;
    private readonly WriteBackAnswers _writeBacks;
    private readonly Fetcher _fetcher;
    private readonly Prefetcher _prefetcher;
    private readonly PrefetchRanges _ranges;
    private readonly FaultHandler _faults;
    private readonly RegionCloser _closer;
    private readonly CommandRunner _commands;

    /// <summary>
    /// Slots the mapper must provide: twice the cache, so that a run of holes is always found, and those for its
    /// <see cref="IPageMapper.HugePages"/>.
    /// </summary>
    public static int SlotsFor(int cachePages, int hugePages = 0) =>
        ((2 * cachePages + 2 * SlotPool.Run - 1) / SlotPool.Run * SlotPool.Run)
        + HugeSlots.SlotsFor(HugeSlots.SizeFor(cachePages, hugePages));

    /// <summary>Starts an engine; the channel gets its landing buffers.</summary>
    public PagerEngine(IPageMapper mapper, IPageChannel channel, IPagerEvents events, PagerEngineOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.CachePages, 16);
        _channel = channel;
        _options = options;
        int pages = options.CachePages;
        _cache = new CacheMemory(
            mapper,
            channel,
            pages,
            mapper.Moves ? 0 : Math.Max(8, Evictor.FreeTargetFor(options)),
            mapper.CopiesFaster ? EvictionRuns.LengthMax : 1
        );
        // Each part knows only those made before it; the two events at the end are all that leads back.
        var regions = new RegionTable();
        var fetches = new FetchTable();
        var ahead = new AheadList(fetches, pages);
        // Not all of the channel, or reads find no room while a silo is slow to take writes.
        var writes = new WriteBackTable(Math.Clamp(Math.Min(channel.Capacity * 3 / 4, pages / 2), 2, 4096));
        var hash = new PageHash(options.HashKey, true, options.Defect == PagerDefect.ShortHash ? 15 : ulong.MaxValue);
        var installer = new PageInstaller(mapper, _cache);
        _residents = new(pages);
        _pins = new(regions, _cache, pages);
        _waiters = new(mapper, events, _alarm, _counts, options.FaultSamples);
        _sender = new(writes, channel, mapper, _cache, hash.OfZeros);
        _evictor = new(mapper, channel, options, _cache, _residents, writes, _sender, installer, hash, _counts, _alarm);
        _rescues = new(mapper, events, options, writes, _cache, _residents, _evictor, installer, _waiters, _counts);
        _writeBacks = new(channel, events, options, regions, writes, _cache, _residents, _evictor, _rescues, _alarm);
        var zeros = new ZeroPages(mapper, _cache, _residents, installer, _evictor, _counts, hash.OfZeros);
        _fetcher = new(
            mapper,
            channel,
            events,
            options,
            regions,
            fetches,
            ahead,
            _cache,
            _residents,
            _evictor,
            installer,
            zeros,
            _waiters,
            hash,
            _counts,
            _alarm
        );
        var huge = new HugeWindows(_cache, _residents, _evictor, _counts, pages);
        _prefetcher = new(channel, options, fetches, ahead, _fetcher, _cache, _evictor, huge, _counts);
        _ranges = new(_prefetcher, channel, pages);
        _faults = new(mapper, options, regions, _fetcher, _prefetcher, _rescues, zeros, _evictor, _waiters);
        _closer = new(mapper, regions, _cache, _residents, _pins, _fetcher, _prefetcher, _writeBacks);
        var trims = new TrimTable(channel, mapper, events, regions, _alarm);
        var mapping = new MapCommands(mapper, channel, options, regions);
        var flushing = new FlushCommands(
            mapper,
            regions,
            _cache,
            _residents,
            writes,
            _sender,
            _evictor,
            _fetcher,
            hash
        );
        _commands = new(
            mapper,
            channel,
            events,
            options,
            regions,
            fetches,
            writes,
            trims,
            _evictor,
            _pins,
            _ranges,
            _closer,
            _alarm,
            mapping,
            flushing,
            new DiscardCommands(mapper, _cache, _residents, trims, _fetcher, _counts, _alarm),
            new PinCommands(_pins, _residents, _faults, _evictor),
            new CloneCommands(channel, trims, flushing, mapping)
        );
        _waiters.Failed += _commands.FailPins;
        _writeBacks.Fenced += region => _commands.Abandon(region, RumError.Fenced);
        LendLanding();
    }

    /// <summary>Whether a command is being carried out.</summary>
    public bool HasCommands => _commands.Any;

    /// <summary>Whether someone waits for what only <see cref="Step"/> brings: a fault, a command, room.</summary>
    public bool Urgent => _waiters.Count > 0 || _commands.Any || _fetcher.Queued > 0;

    /// <summary>Pages that were fetched ahead so far.</summary>
    internal long Prefetched => _counts.Prefetched;

    /// <summary>
    /// Whether <see cref="Step"/> must be called even if no fault comes. Otherwise answers that are outstanding
    /// (acknowledgements, windows fetched ahead) can wait for the next fault.
    /// </summary>
    public bool NeedsSteps =>
        Urgent || _sender.Queued > 0 || _ranges.Count > 0 || _channel.Outstanding > 0 && _channel.NeedsTimers;

    /// <summary>When timers are due, by the mapper's clock. Any thread.</summary>
    internal long NextTimerNs => _alarm.NextNs;

    /// <summary>
    /// When <see cref="Step"/> must be called again at the latest, by the mapper's clock, while
    /// <see cref="NeedsSteps"/>.
    /// </summary>
    public long NextDeadlineNs =>
        Math.Min(
            Math.Min(
                _channel.Outstanding > 0 ? _channel.NextDeadlineNs : long.MaxValue,
                Urgent || _sender.Queued > 0 ? _alarm.NextNs : long.MaxValue
            ),
            _fetcher.HeldUntilNs
        );

    /// <summary>
    /// Takes a command; it is completed through <see cref="IPagerEvents.Completed"/>, maybe before this returns.
    /// </summary>
    public void OnCommand(PagerCommand command) => _commands.Take(command);

    /// <summary>
    /// A thread waits for the page at <paramref name="address"/>. <paramref name="protect"/>: it waits to store into a
    /// write-protected one. Repeated messages are dropped by the page's state.
    /// </summary>
    public void OnFault(nint address, bool protect, long nowNs) => _faults.OnFault(address, protect, nowNs);

    /// <inheritdoc cref="Prefetcher.BlockAt"/>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt
    {
        set => _prefetcher.BlockAt = value;
    }

    /// <summary>
    /// Advances everything that can advance; returns whether something did. <paramref name="timers"/> false: what is
    /// late stays so for now.
    /// </summary>
    public bool Step(long nowNs, bool timers = true)
    {
        bool moved = false;
        if (_fetcher.Queued > 0)
            moved |= _fetcher.IssueQueued();
        if (_sender.Queued > 0)
            moved |= _sender.SendQueued();
        _channel.Submit();
        moved |= Receive(nowNs);
        if (_evictor.RoomWanted)
        {
            // While the answer is on its way, or after the thread that waited was woken: eviction is never what it
            // waits for.
            _prefetcher.EndTrials();
            _evictor.Replenish();
            _channel.Submit();
            moved |= Receive(nowNs);
        }

        moved |= _fetcher.MapHeld(nowNs);
        _ranges.Advance();
        moved |= _rescues.Retry(nowNs);
        if (_commands.Any)
            moved |= _commands.Advance();
        if (moved)
            _channel.Submit();
        if (timers && nowNs >= _alarm.NextNs)
            RunTimers(nowNs);
        return moved;
    }

    /// <inheritdoc cref="IResidentAccess.PinsLeaveRoom"/>
    public bool PinsLeaveRoom => _pins.LeaveRoom;

    /// <inheritdoc cref="IResidentAccess.TryPin"/>
    public RumError TryPin(nint address, long length) => _pins.TryPin(address, length);

    /// <inheritdoc cref="IResidentAccess.EndTryPin"/>
    public void EndTryPin(nint address, long length) => _pins.EndTryPin(address, length);

    /// <inheritdoc cref="IResidentAccess.EndHold"/>
    public void EndHold(nint address, long length) => _pins.EndHold(address, length);

    /// <inheritdoc cref="ResidentPins.MayFault"/>
    internal bool MayFault(nint address, long length) => _pins.MayFault(address, length);

    /// <inheritdoc cref="IResidentAccess.TryCopy"/>
    public RumError TryCopy(nint remote, nint local, long length, bool write) =>
        _pins.TryCopy(remote, local, length, write);

    /// <summary>Checks the invariants that can be seen at rest; for tests and the simulator.</summary>
    public void CheckInvariants() => Invariant.Check(_cache.Pages + _residents.Count == _options.CachePages);

    /// <summary>
    /// The same when nothing is under way and nothing is mapped: every slot is free, a hole, or lent to the channel.
    /// </summary>
    public void CheckIdle()
    {
        CheckInvariants();
        Invariant.Check(
            _cache.IsIdle && _sender.IsIdle && _waiters.Count == 0 && _evictor.UnderWay == 0 && _fetcher.Queued == 0
        );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _closer.CloseAll();
        _options.PageTrace?.Flush();
    }

    private bool Receive(long nowNs)
    {
        bool any = false;
        int n;
        do
        {
            n = _channel.Poll(nowNs, _completions);
            for (int i = 0; i < n; i++)
            {
                ref PageCompletion c = ref _completions[i];
                switch (c.Operation)
                {
                    case PageOperation.Read:
                        _fetcher.ReadEnded(ref c, nowNs);
                        break;
                    case PageOperation.Write:
                        if (_writeBacks.Take(ref c, nowNs) && _fetcher.Queued > 0)
                            _evictor.WantRoom();
                        break;
                    case PageOperation.TakeOver:
                        _commands.TakeOverEnded(ref c);
                        break;
                    default:
                        _commands.TrimEnded(ref c);
                        break;
                }
            }

            any |= n > 0;
            _fetcher.MapChanged();
        } while (n == CompletionBatch);
        LendLanding();
        return any;
    }

    // Some stay for those who wait.
    private void LendLanding()
    {
        if (_cache.Lend(_evictor.FreeTarget / 2))
            _evictor.WantRoom();
    }

    private void RunTimers(long nowNs)
    {
        _alarm.Clear();
        _fetcher.Check(nowNs);
        _rescues.Check(nowNs);
        _commands.Check(nowNs);
        _writeBacks.Check(nowNs);
        if (Urgent || _sender.Queued > 0)
            _alarm.Arm(nowNs + PagerAlarm.TickNs);
    }

    /// <summary>
    /// Counters and gauges as of now; may be called from any thread, the values are then those of slightly different
    /// moments.
    /// </summary>
    public PagerStatistics Statistics(long managedBytes) =>
        new()
        {
            Faults = _counts.Faults,
            ZeroFills = _counts.ZeroFills,
            PagesFetched = _counts.Fetched,
            PagesPrefetched = _counts.Prefetched,
            PagesCopied = _counts.Copied,
            Evictions = _counts.Evictions,
            WriteBacks = _counts.WriteBacks,
            Rescues = _counts.Rescues,
            Discards = _counts.Discards,
            ResidentBytes = (long)(_options.CachePages - _cache.Unbacked) << Layout.PageShift,
            CacheBytes = (long)_options.CachePages << Layout.PageShift,
            PinnedBytes = (long)_pins.Count << Layout.PageShift,
            FaultsWaiting = Math.Max(_waiters.Count, 0),
            FaultNs = _waiters.Times.Snapshot(),
            ManagedBytesAllocated = managedBytes,
        };
}
