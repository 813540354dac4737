using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The pager for regions of this process, with the commands on them. Without thread, clock or system call of its own:
/// one owner feeds it faults and commands, calls <see cref="Step"/>, and gives it a machine (<see cref="IPageMapper"/>)
/// and pages (<see cref="IPageChannel"/>). After its start it allocates only for each region.
/// </summary>
internal sealed partial class PagerEngine : IDisposable
{
    private readonly IPageMapper _mapper;
    private readonly IPageChannel _channel;
    private readonly PagerEngineOptions _options;
    private readonly PagerAlarm _alarm = new();
    private readonly CacheMemory _cache;
    private readonly SegmentBacking _backing;
    private readonly PagerCore _core;
    private readonly RegionEvictor _evictor;
    private readonly Overdraft _overdraft;
    private readonly RegionOpener _opener;
    private readonly PrefetchRanges _ranges;
    private readonly LongWaits _waits;
    private readonly CommandRunner _commands;

    // When the last step was; 0 if something has happened since that the next may continue.
    private long _settledNs;
    private bool _disposed;

    internal RegionTable Regions { get; } = new();

    internal EngineShare Share { get; }

    internal ResidentPins Pins { get; }

    /// <summary>Whether a command is being carried out.</summary>
    public bool HasCommands => _commands.Any;

    /// <summary>Whether someone waits for what only <see cref="Step"/> brings: a fault, a command, room.</summary>
    public bool Urgent => _core.Waiting > 0 || _commands.Any;

    /// <summary>Whether there is more to do at once, or pages are about to arrive.</summary>
    internal bool IsBusy => Urgent || _core.Reader.Count > 0 || _settledNs == 0 && !_core.IsIdle;

    internal PagerCounts Counts => _core.Counts;

    /// <inheritdoc cref="SegmentBacking.FlushProgress"/>
    internal long FlushProgress => _backing.FlushProgress;

    /// <summary>
    /// Whether <see cref="Step"/> must be called even if no fault comes. Otherwise acknowledgments that are outstanding
    /// can wait for the next fault.
    /// </summary>
    public bool NeedsSteps =>
        IsBusy
        || _core.NeedsRetry
        || _ranges.Count > 0
        || _overdraft.Pages > 0
        || _channel.Outstanding > 0 && (_channel.NeedsTimers || !_core.IsIdle);

    /// <summary>When timers are due, by the mapper's clock. Any thread.</summary>
    internal long NextTimerNs => _alarm.NextNs;

    /// <summary>
    /// When <see cref="Step"/> must be called again at the latest, by the mapper's clock, while
    /// <see cref="NeedsSteps"/>.
    /// </summary>
    public long NextDeadlineNs
    {
        get
        {
            if (_settledNs == 0)
                return 0;
            long nextNs = Math.Min(
                Math.Min(_core.Reader.NextNs, _overdraft.NextNs),
                _channel.Outstanding > 0 ? _channel.NextDeadlineNs : long.MaxValue
            );
            if (_core.Writer.HasUnsent)
                nextNs = Math.Min(nextNs, Math.Min(_core.Writer.NextNs, _alarm.NextNs));
            if (_core.Faults.Waiting > 0 || _commands.Any)
                nextNs = Math.Min(
                    nextNs,
                    Math.Min(_settledNs + PageWriter.StallNs, _core.Evictor.IsStuck ? _waits.RetryNs : nextNs)
                );
            if (_commands.NeedsPolling())
                nextNs = Math.Min(nextNs, _settledNs + RefreshCommands.PollNs);
            return Urgent ? Math.Min(nextNs, _alarm.NextNs) : nextNs;
        }
    }

    /// <summary>
    /// Takes a command; it is completed through <see cref="IPagerEvents.Completed"/>, maybe before this returns.
    /// </summary>
    public void OnCommand(PagerCommand command)
    {
        _settledNs = 0;
        _commands.Take(command);
    }

    /// <summary>
    /// A thread waits for the page at <paramref name="address"/>. <paramref name="protect"/>: it waits to store into a
    /// write-protected one. Repeated messages are dropped by the page's state.
    /// </summary>
    public void OnFault(nint address, bool protect, long nowNs)
    {
        int offset = (int)(address & (Layout.PageSize - 1));
        _settledNs = 0;
        // The region was closed after the message was read.
        if (Regions.Find(address) is not { } region)
            _mapper.Wake(address - offset);
        else if (
            !_core.Faults.TryAdd(
                new(region.Space, (address - region.Address) >> Layout.PageShift, nowNs, protect, offset)
            )
        )
            _mapper.Retry(address - offset);
    }

    /// <summary>
    /// Advances everything that can advance; returns whether something did. <paramref name="timers"/> false: what is
    /// late stays so for now.
    /// </summary>
    public bool Step(long nowNs, bool timers = true)
    {
        int writes = _core.Writer.Unused;
        bool moved = _core.Step(nowNs, _commands.Any);
        if (_core.Evictor.IsStuck)
            moved |= _waits.TryUnstick(_core.Writer.Unused > writes, nowNs);
        if (_ranges.Count > 0 || _commands.Any)
            moved |= AdvanceCommands();
        if (timers && _overdraft.Pages > 0)
            moved |= _evictor.TryRepay(nowNs);
        bool checks = timers && nowNs >= _alarm.NextNs;
        if (checks)
        {
            _alarm.Clear();
            _waits.Check(_commands.Check(nowNs), nowNs);
        }

        if (Urgent || _core.Writer.HasUnsent)
            _alarm.Arm(nowNs + PagerAlarm.TickNs);
        _settledNs = moved || checks ? 0 : Math.Max(nowNs, 1);
        return moved;
    }

    private bool AdvanceCommands()
    {
        (long, int, bool, bool) before = Workload();
        _ranges.Advance();
        bool ended = _commands.Advance();
        _channel.Submit();
        return ended || before != Workload();
    }

    // Changes when a command has given the core something to do.
    private (long, int, bool, bool) Workload() =>
        (_cache.Free, _core.Writer.Unused, _core.Reader.HasDue, _core.Evictor.IsDue);
}
