using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// The pager of a job under <c>rum run</c>: one thread of a process of its own, which runs a <see cref="JobEngine"/>
/// for the job's processes until the last of them has exited.
/// </summary>
internal sealed class JobPager : IDisposable
{
    private const long RetryNs = 200_000,
        CheckEveryNs = 100_000_000,
        ReportAfterNs = 1_000_000_000;

    private readonly List<JobProcess> _processes = [];
    private readonly FreeMemory _free = new();
    private readonly GarbageSchedule _garbage = new();
    private readonly IJobCluster _cluster;
    private readonly JobOptions _options;
    private readonly JobEngine _engine;
    private readonly JobCapacity _capacity;
    private readonly JobBudget _budget;
    private readonly SummaryReports _summary;
    private readonly RoomWait _roomWait;
    private readonly JobMembers _members;
    private readonly JobWaiter _waiter;
    private readonly WorkerThreads? _workers;
    private long _checkNs;
    private long _advancedNs;

    /// <summary>Throws <see cref="CallException"/> if the silos refuse the job.</summary>
    internal JobPager(int listener, IJobCluster cluster, JobOptions options)
    {
        (_cluster, _options) = (cluster, options);
        _engine = new(PageHash.CreateRandom(), static () => MonotonicClock.NowNs, options.PageTrace);
        var orders = new SegmentOrders(cluster, options.Copies);
        _capacity = new(cluster, orders, _engine, options.Workers.Most > 0);
        if (cluster.Council is not null)
            _capacity.Start(options.RequiresCapacity);
        _budget = new(
            _free,
            _processes,
            _engine,
            options.CacheBytes >> Layout.PageShift,
            options.MemoryBytes >> Layout.PageShift,
            options.MaxStall is { } share ? new(share) : null
        );
        Reports = new(_free, _budget, _engine.Room, _capacity);
        _summary = new(options, cluster, _engine, _budget, Reports);
        _roomWait = new(_engine, _budget, _capacity, Reports, TimeoutNs);
        var adopter = new MappingAdopter(process => ReadMessages(process, MonotonicClock.NowNs));
        _members = new(listener, _processes, _engine, _budget, _roomWait, adopter, Reports, _summary);
        _members.WakeOn(orders.Done.Descriptor);
        _workers = WorkerThreads.Open(_engine.Workers, options.Workers, cluster.OpenChannel, Reports.Say);
        if (_workers is not null)
            _members.WakeOn(_workers.Descriptor);
        // This process never changes its user, so it keeps the right to leave the idle class.
        IdleClass? idle = options.SharesCpu ? IdleClass.Open(static () => { }) : null;
        _waiter = new(_engine, _members, _workers, idle is null ? null : new(idle));
        _engine.Core.Sending += _members.Submit;
        _engine.Core.Reader.GaveUp += (_, trouble) =>
            Reports.Say(
                $"rum: {cluster.Describe(trouble)} was not available within {trouble.WaitedNs / 1e9:F1} s "
                    + $"({trouble.Status}): accessing it raises SIGBUS"
            );
    }

    internal JobReports Reports { get; }

    /// <summary>Any thread.</summary>
    internal PagerStatistics Statistics => Measure(null);

    /// <inheritdoc cref="PagerCounts.Snapshot"/>
    internal PagerStatistics Measure(long[]? faultTimes)
    {
        PagerStatistics paged = _engine.Core.Counts.Snapshot(_engine.Room, _engine.Core.Waiting, faultTimes);
        long unwatched = _budget.UnwatchedBytes;
        return paged with
        {
            ResidentBytes = paged.ResidentBytes + unwatched,
            CacheBytes = paged.CacheBytes + unwatched,
            Workers = _engine.Workers.Count,
        };
    }

    private long TimeoutNs => (long)_options.FaultTimeout.TotalNanoseconds;

    /// <summary>Runs until the job's last process exits, or its session ends.</summary>
    /// <returns>The process that delays its exit until the session is closed, if any.</returns>
    internal JobSocket? Run()
    {
        _members.Poll(0);
        while (true)
        {
            // The thread whose fault was just resolved may be waiting for this CPU.
            while (_members.Ending is null && (Step(MonotonicClock.NowNs) && !_waiter.IsIdle || _waiter.Spin()))
                _waiter.Look();
            if (!_members.Any || _cluster.IsRevoked || _members.Ending is not null)
                return _members.Ending;
            _waiter.Block(NextStepNs());
        }
    }

    public void Dispose()
    {
        _workers?.Dispose();
        _options.PageTrace?.Flush();
        Reports.Stderr.Dispose();
        _waiter.Dispose();
        _engine.Dispose();
        _free.Dispose();
    }

    private bool Step(long nowNs)
    {
        _capacity.Supply(_members.IsWatched, nowNs);
        _workers?.Check(_engine.Core.Counts, _engine.Room.Size, nowNs, hasRoom: _engine.Room.Free >= 0);
        _workers?.TakeNews();
        if (_engine.Workers.Active > 0)
            _processes.ForEach(static process => process.HashBatch());
        // A single thread's next fault comes first, so that its round trip hides some of the filing.
        bool filesFirst = _engine.Room.IsBulk || _engine.Core.Waiting > 0,
            advanced = filesFirst && _engine.Evictor.Finish(nowNs);
        foreach (JobProcess process in _processes)
        {
            advanced |= process.WorkerInstalls.Finish(_engine.Core.Reader);
            if (process.AsksForPins)
                process.AnswerPins(nowNs);
            if (process.Messages.IsReadable || process.IsChanging)
                advanced |= ReadMessages(process, nowNs);
            if (process.Copies.TakeLoss())
                Reports.KillForLostStores(process);
            Reports.Hazards(process);
            process.Space.IsDraining = process.IsChanging;
        }

        _members.Serve(nowNs);
        advanced |= _processes.Exists(static process =>
            process is { UnprotectedFrom: not null, HasPendingWork: false }
        );
        if (_members.IsWatched)
        {
            // Measuring comes last: a fault's request is on its way meanwhile.
            advanced |= _engine.Step(nowNs) | _roomWait.Step(nowNs);
            advanced |= !filesFirst && _engine.Evictor.Finish(nowNs);
            _members.Submit();
            _advancedNs = advanced ? nowNs : _advancedNs;
            advanced |= _budget.MeasureIfDue(nowNs) && _engine.Evictor.IsDue;
        }
        if (nowNs < _checkNs)
            return advanced;
        Check(nowNs);
        return true;
    }

    private bool ReadMessages(JobProcess process, long nowNs)
    {
        if (!process.WorkerInstalls.TryPause())
            return false;
        bool waits = !_engine.Room.IsBulk || _engine.Core.Waiting == 0;
        ReadOnlySpan<UserfaultfdAbi.Message> messages = process.Messages.Read(process.HasPendingWork, waits);
        process.WorkerInstalls.Resume(closed: process.IsChanging);
        foreach (ref readonly UserfaultfdAbi.Message message in messages)
        {
            if (message.Event != UserfaultfdAbi.EventPagefault)
                continue;
            _waiter.Faulted(process, (int)message.Thread, nowNs);
            bool isProtected = (message.Flags & UserfaultfdAbi.PagefaultFlagWp) != 0;
            long page = (long)(message.Address >> Layout.PageShift);
            process.Nodes?.Faulted((int)message.Thread, page, nowNs);
            _engine.OnFault(process.Space, page, isProtected, nowNs);
        }
        if (!process.IsChanging || process.HasPendingWork)
            return !messages.IsEmpty;
        process.FollowChanges();
        return !messages.IsEmpty || !process.IsChanging;
    }

    private void Check(long nowNs)
    {
        _checkNs = nowNs + CheckEveryNs;
        _budget.Check(nowNs);
        _members.Check();
        _engine.Check();
        if (!_engine.Room.IsBulk && _engine.Room.Trim() is (var start, > 0 and var bytes))
            PagerNative.Madvise(start, (nuint)bytes, PagerNative.MadvDontNeed);
        _capacity.Check(nowNs);
        Reports.Check(_members.IsWatched);
        _summary.Check(nowNs);
        Reports.Outage = null;
        ReportWait(_engine.Core.Reader.Check(TimeoutNs, nowNs));
        ReportWait(_engine.Core.Writer.Oldest(nowNs));
        // Only this mode returns the freed memory to the kernel.
        if (_members.IsWatched && _garbage.IsDue(GC.GetTotalAllocatedBytes(), nowNs))
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    private void ReportWait(PageTrouble? oldest)
    {
        if (oldest is not { WaitedNs: >= ReportAfterNs } trouble)
            return;
        Reports.Outage =
            $"{_cluster.Describe(trouble)} {(trouble.Writing ? "cannot be written back" : "is unavailable")} "
            + $"since {trouble.WaitedNs / 1e9:F1} s ago ({trouble.Status})";
        if (_cluster.ShouldReport(trouble))
            Reports.Say($"rum: {Reports.Outage}. The job waits for the silos; see rum status");
    }

    private long NextStepNs()
    {
        long nowNs = MonotonicClock.NowNs,
            untilNs = _members.IsWatched ? Math.Min(_checkNs, _budget.MeasureByNs) : _checkNs;
        // Retries become rarer during an outage.
        return _engine.Core.NeedsRetry || _processes.Exists(static process => process.IsChanging)
            ? Math.Min(untilNs, nowNs + Math.Max(RetryNs, (nowNs - _advancedNs) / 2))
            : untilNs;
    }
}
