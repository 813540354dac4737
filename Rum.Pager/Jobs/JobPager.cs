using Rum.Core.Cache;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>What a <see cref="JobPager"/> is given.</summary>
internal sealed record JobOptions
{
    /// <summary>A fixed size for the cache; 0: it follows the free memory.</summary>
    internal long CacheBytes { get; init; }

    /// <summary>A limit for all anonymous memory of the job; 0: none.</summary>
    internal long MemoryBytes { get; init; }

    /// <summary>Whether the pager may share the CPU of a thread that faults.</summary>
    internal bool SharesCpu { get; init; }

    internal byte Copies { get; init; }

    internal TimeSpan FaultTimeout { get; init; }

    internal PageTraceWriter? PageTrace { get; init; }

    internal FaultSamples? FaultSamples { get; init; }

    /// <summary>The text for --stats.</summary>
    internal required Func<string> Statistics { get; init; }

    /// <summary>Names the shard and the silos of a page.</summary>
    internal required Func<PageTrouble, string> Describe { get; init; }

    /// <summary>Whether a page that is waited for is worth another message.</summary>
    internal required Func<PageTrouble, bool> ShouldReport { get; init; }
}

/// <summary>
/// The pager of a job under <c>rum run</c>: one thread of a process of its own, which pages the anonymous memory of all
/// the job's processes to one segment. It runs until the last of them has exited.
/// </summary>
internal sealed class JobPager : IDisposable
{
    private const long SpinNs = 60_000,
        RetryNs = 200_000,
        CheckEveryNs = 100_000_000,
        ReportAfterNs = 1_000_000_000,
        WaitForRoomNsMax = 10_000_000_000;
    private const int OverdraftPages = 256;

    private readonly List<JobProcess> _processes = [];
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private readonly FreeMemory _free = new();
    private readonly SlotTable _slots = new();
    private readonly JobCounts _counts = new();
    private readonly WakeEvent _grown = new();
    private readonly FaultPolling _polling = new();
    private readonly IPageChannel _channel;
    private readonly JobOptions _options;
    private readonly JobSegment _segment;
    private readonly JobBudget _budget;
    private readonly SlotWriter _writer;
    private readonly SlotReader _reader;
    private readonly ClockEvictor _clock;
    private readonly JobFaults _faults;
    private readonly JobMembers _members;
    private readonly CpuPlacement? _placement;
    private long _checkNs;
    private long _evictedNs;

    /// <summary>Throws <see cref="CallException"/> if the silos grant no segment.</summary>
    internal JobPager(int listener, ICouncilSession council, IPageChannel channel, JobOptions options)
    {
        (_channel, _options) = (channel, options);
        _segment = new(council, options.Copies, _grown);
        _budget = new(
            _free,
            _processes,
            options.CacheBytes >> Core.Layout.PageShift,
            options.MemoryBytes >> Core.Layout.PageShift
        );
        Reports = new(_free, _budget, _segment, options.Statistics);
        _writer = new(channel, _segment.Handle, _slots);
        _reader = new(channel, _segment.Handle, _slots, _writer, _budget, _counts)
        {
            Samples = options.FaultSamples,
            TimeoutNs = (long)options.FaultTimeout.TotalNanoseconds,
        };
        var trail = new ScanTrail();
        // This process never changes its user, so it keeps the right to leave the idle class.
        if (options.SharesCpu && IdleClass.Open(static () => { }) is { } idle)
            _placement = new(idle);
        _clock = new(
            _processes,
            _budget,
            trail,
            _slots,
            _writer,
            new PageHash(Linux.KernelRandom.Next()),
            _counts.Pages
        );
        _faults = new(
            _budget,
            new ReadAhead(_reader, _budget, trail, options.PageTrace is null),
            _counts,
            options.PageTrace,
            _placement
        );
        var adopter = new MappingAdopter(process => _faults.Read(process, MonotonicClock.NowNs));
        _members = new(listener, _processes, _slots, _budget, _clock, adopter, Reports);
        _reader.GaveUp += trouble =>
            Reports.Say(
                $"rum: {options.Describe(trouble)} was not available within {trouble.WaitedNs / 1e9:F1} s "
                    + $"({trouble.Status}): accessing it raises SIGBUS"
            );
    }

    internal JobReports Reports { get; }

    /// <summary>Any thread.</summary>
    internal PagerStatistics Statistics => _counts.Snapshot(_budget, _faults.Waiting + _reader.Count);

    private bool IsAwaited => _faults.Waiting > 0 || _reader.Count > 0 || _clock.IsMoving;

    /// <summary>Returns when the job's last process has exited, or when <paramref name="lost"/> says so.</summary>
    internal void Run(Func<bool> lost)
    {
        while (true)
        {
            while (Step(MonotonicClock.NowNs) || Spin()) { }
            if (!_members.Any || lost())
                return;
            Block();
        }
    }

    public void Dispose()
    {
        _options.PageTrace?.Flush();
        _placement?.Dispose();
        _slots.Dispose();
        _free.Dispose();
    }

    private bool Step(long nowNs)
    {
        bool moved = _members.Poll(nowNs);
        foreach (JobProcess process in _processes)
        {
            moved |= _clock.TryFinish(process, nowNs);
            if (process.IsReadable && process.TakesEvents)
                moved |= _faults.Read(process, nowNs);
        }
        _members.Serve(nowNs);
        moved |= _faults.Resolve();
        moved |= _reader.Advance(nowNs);
        _channel.Submit();
        if (_members.IsWatched)
            moved |= MakeRoom(nowNs);
        moved |= Receive(nowNs);
        if (nowNs >= _checkNs)
            Check(nowNs);
        return moved;
    }

    private bool MakeRoom(long nowNs)
    {
        _budget.MeasureIfDue(nowNs);
        bool moved = false;
        if (_clock.IsDue)
        {
            _segment.Supply(_slots, nowNs);
            moved = !_clock.IsStuck && _clock.TryBegin();
        }
        _writer.Send(nowNs);
        _channel.Submit();
        if (_faults.Waiting == 0 || _budget.Available > 0 || !_writer.IsIdle)
            _evictedNs = nowNs;
        else if (IsWaitingInVain(nowNs - _evictedNs))
        {
            _budget.Overdraw(OverdraftPages);
            _clock.Unstick();
            Reports.Overdrawn();
            moved = true;
        }
        return moved;
    }

    // All pages are pinned, the silos are full, or the processes that have pages are forking or stopped.
    private bool IsWaitingInVain(long waitedNs) =>
        _clock.IsStuck
        || (_slots.Free == 0 ? _segment.IsFull : !_clock.IsMoving && waitedNs > CheckEveryNs)
        || waitedNs > WaitForRoomNsMax;

    private bool Receive(long nowNs)
    {
        int count = _channel.Poll(nowNs, _completions);
        foreach (ref PageCompletion completion in _completions.AsSpan(0, count))
        {
            if (completion.Operation == PageOperation.Read)
                _reader.Complete(completion, nowNs);
            else
                _writer.Complete(completion, nowNs);
        }
        return _reader.Advance(nowNs) || count > 0;
    }

    private void Check(long nowNs)
    {
        _checkNs = nowNs + CheckEveryNs;
        _budget.Measure(nowNs);
        _members.Check();
        _clock.Check();
        Reports.Check(_members.IsWatched);
        Reports.Outage = null;
        ReportWait(_reader.Check(nowNs));
        ReportWait(_writer.Oldest(nowNs));
    }

    private void ReportWait(PageTrouble? oldest)
    {
        if (oldest is not { WaitedNs: >= ReportAfterNs } trouble)
            return;
        Reports.Outage =
            $"{_options.Describe(trouble)} {(trouble.Writing ? "cannot be written back" : "is unavailable")} "
            + $"since {trouble.WaitedNs / 1e9:F1} s ago ({trouble.Status})";
        if (_options.ShouldReport(trouble))
            Reports.Say($"rum: {Reports.Outage}");
    }

    // Waking a sleeping CPU costs as much as the rest of a fault. Yielding lets a silo or the program use this one.
    private bool Spin()
    {
        bool awaited = IsAwaited;
        if (!awaited && (_placement is { Shares: true } || !_polling.IsDue()))
            return false;
        long endNs = MonotonicClock.NowNs + (awaited ? SpinNs : FaultPolling.WindowNs);
        for (long nowNs = 0; nowNs < endNs; )
        {
            _ = Scheduling.sched_yield();
            if (!Step(nowNs = MonotonicClock.NowNs))
                continue;
            if (!awaited)
                _polling.Caught();
            return true;
        }
        if (!awaited)
            _polling.Missed();
        return false;
    }

    private void Block()
    {
        Span<int> descriptors = stackalloc int[17];
        (descriptors[0], descriptors[1]) = (_members.Descriptor, _grown.Descriptor);
        int count = _channel.WaitDescriptors(descriptors[2..]);
        long nowNs = MonotonicClock.NowNs,
            untilNs = Math.Min(_checkNs, _channel.Outstanding > 0 ? _channel.NextDeadlineNs : long.MaxValue);
        if (_faults.Waiting > 0 || _reader.HasDue || _writer.HasUnsent)
            untilNs = Math.Min(untilNs, nowNs + RetryNs);
        if (count < 0 && _channel.Outstanding > 0)
            return;
        if (_channel.PrepareWait())
            Polling.WaitReadable(descriptors[..(2 + Math.Max(count, 0))], Math.Max(untilNs - nowNs, 0));
        _channel.FinishWait();
        _grown.Clear();
    }
}
