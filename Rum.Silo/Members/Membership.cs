using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Keeps a silo in its cluster: it joins, and then polls the leader and applies what has changed. It retries without
/// end, and logs each failure once. Runs as one task.
/// <code>
/// Joining --admitted--> Admitted --first view--> Serving
///    ^ +----drained----> Drained                    |
///    +------the council has dropped this process----+
/// </code>
/// </summary>
internal sealed partial class Membership
{
    // Up to this size, any log entry makes a silo poll faster, because the next one is likely to concern it.
    private const int SmallClusterSilos = 16;

    private static readonly TimeSpan s_retryUnreachable = TimeSpan.FromMilliseconds(500),
        s_retryRefused = TimeSpan.FromSeconds(1);

    private readonly Member _self;
    private readonly ICouncil _council;
    private readonly PageServer _server;
    private readonly ILogger _log;
    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PollPace _pace;
    private readonly DropWorker _drops;
    private readonly CatchUpReports _catchUps;
    private readonly LeftoverAudit _audit;
    private readonly SparseBudget _sparse;
    private readonly OverflowWatch _overflow;
    private readonly RepairGuard _repairs;
    private Phase _phase;
    private volatile ShardMap? _map;
    private volatile string _failure = "";
    private volatile bool _stopping;
    private long _charged;

    // Log indexes: the newest that the leader has reported, and those of the changes that have been applied.
    private ulong _newestIndex,
        _viewIndex,
        _snapshotsIndex;
    private ulong _offeredVoter;

    public Membership(Member self, ICouncil council, PageServer server, ILogger log, TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        (_self, _council, _server, _log) = (self, council, server, log);
        _pace = new PollPace(time);
        _drops = new DropWorker(council, server, time, log);
        Offer = new OfferFeed(self, council, log);
        _sparse = new SparseBudget(self, council, server, time);
        server.WhenSparseRunsLow(News);
        _overflow = new OverflowWatch(self, council, server, log, time);
        _overflow.Start(News);
        _repairs = new RepairGuard(council, server, log, time);
        _audit = new LeftoverAudit(council, server, log, time);
        _catchUps = new CatchUpReports(council, server, time);
    }

    private enum Phase
    {
        Joining,
        Admitted,
        Serving,
        Drained,
    }

    /// <summary>Called in each round, at least every few seconds if another silo leads.</summary>
    public Action? Turned { get; init; }

    /// <summary>Called with the silo's number after each join.</summary>
    public Action<SiloId>? Joined { get; init; }

    /// <summary>Called before a view is served. It throws <see cref="SiloStartException"/> to refuse it.</summary>
    public Action<ClusterView>? Viewed { get; init; }

    /// <summary>Called with the cluster's rule after each poll.</summary>
    public Action<SecurityRule>? Secured { get; init; }

    public Action? SnapshotsChanged { get; init; }

    /// <summary>The address of another silo; null if it has none.</summary>
    public Func<Member, PeerAddress?> PeerOf { get; init; } = static _ => null;

    public Func<int> DpdkLinksDown { get; init; } = static () => 0;

    /// <summary>When the silo's process started, in Unix milliseconds.</summary>
    public Func<long> StartedMs { get; init; } = static () => 0;

    /// <summary>The number of this silo's voter; 0 for none.</summary>
    public Func<ulong>? Seat { get; init; }

    /// <summary>Other reasons why the silo is not ready; empty for none.</summary>
    public Func<string>? Beside { get; init; }

    /// <summary>Null for a silo without keys.</summary>
    public KeyFeed? Keys { get; init; }

    public WritePauseFeed? Pause { get; init; }

    public PlaneState? Plane { get; init; }

    public OfferFeed Offer { get; }

    /// <summary>The silo's number; 0 while it is joining.</summary>
    public SiloId Id { get; private set; }

    /// <summary>The view that the page server has; null before the first. Any thread.</summary>
    public ShardMap? Map => _map;

    /// <summary>The newest log index that the council has reported. Any thread.</summary>
    public ulong Decree => Volatile.Read(ref _newestIndex);

    /// <summary>Completes when the page server has its first view.</summary>
    public Task Serving => _serving.Task;

    public bool Ready => Serving.IsCompletedSuccessfully && Trouble.Length == 0;

    /// <summary>Why the silo is not ready now; otherwise empty.</summary>
    public string Trouble => _failure is { Length: > 0 } failure ? failure : Beside?.Invoke() ?? "";

    /// <summary>What this silo reports about itself now. Any thread.</summary>
    public SiloFacts Facts =>
        (Keys?.AddTo(SiloFacts.OfThisBuild) ?? SiloFacts.OfThisBuild) with
        {
            Stopping = _stopping,
            StartedMs = StartedMs(),
            Plane = Plane?.Facts,
            DpdkLinksDown = (byte)DpdkLinksDown(),
            DpdkFallbacks = (ushort)_server.CountFallbacks(FastPath.Linux.MonotonicClock.NowNs),
            SparseBytes = _server.SparseUse.Pages << Layout.PageShift,
        };

    private SiloLife Life => new(Id, _self.Incarnation);

    /// <summary>Runs until it is cancelled, or the silo has been drained.</summary>
    /// <exception cref="SiloStartException">This process cannot be a member.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested)
            {
                TimeSpan pause = await RunRoundAsync(stop);
                if (_phase == Phase.Drained)
                    return;
                await _pace.WaitAsync(pause, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The silo stops.
        }
    }

    /// <summary>Polls the leader at once. Any thread.</summary>
    public void News() => _pace.WakeNow();

    /// <summary>Polls the leader shortly, for a change that nothing waits for. Any thread.</summary>
    public void NewsSoon() => _pace.WakeSoon();

    /// <summary>Tells the leader that this silo has begun to stop, so that no other silo relies on it.</summary>
    public void NoteStopping()
    {
        _stopping = true;
        News();
    }

    /// <summary>For a silo that may leave with the last copy of some pages.</summary>
    public void WarnOfPages()
    {
        if (Id.Value != 0 && _server.PoolStatistics is { PagesStored: > 0 } held)
            LogLeavesPages(held.PagesStored, ByteSize.Format(held.PagesStored << Layout.PageShift), held.Segments);
    }

    /// <summary>Leaves the cluster, if the council answers in time.</summary>
    public async Task LeaveAsync(CancellationToken timeout)
    {
        if (Id.Value == 0)
            return;
        try
        {
            await _council.ReportAsync(new Leave(Id, _self.Incarnation), timeout);
            LogLeft(Id.Value);
        }
        catch (Exception e)
            when (e is CouncilUnreachableException or CouncilRefusedException or OperationCanceledException)
        {
            LogLeaveFailed(e.Message);
        }
    }

    // Returns the pause before the next round.
    private async Task<TimeSpan> RunRoundAsync(CancellationToken stop)
    {
        TimeSpan pause = _pace.BeginPoll(_council.LeadsHere && Keys is not { IsRotating: true });
        bool isWorking = _server.IsLearning || _audit.UnderWay || _overflow.IsActive;
        Turned?.Invoke();
        try
        {
            if (_phase == Phase.Joining)
                await JoinAsync(stop);
            if (_phase == Phase.Drained)
                return pause;
            await PollAsync(stop);
            NoteFailure("");
            if (_phase == Phase.Admitted && _viewIndex > 0)
            {
                // Scripts wait for this line, and then expect a silo that serves.
                LogJoined(_self.Name, Id.Value, _self.Incarnation.ToString());
                _phase = Phase.Serving;
            }
            return isWorking || _catchUps.IsWaiting || _overflow.IsShedding ? PollPace.Busy : pause;
        }
        catch (CouncilUnreachableException e) when (e.WantsKey && Map is null)
        {
            // It has stored nothing yet. Later, the operator must decide what becomes of its pages.
            throw new SiloStartException(
                "the cluster requires a key, and this silo has none. Copy cluster.key from the "
                    + "first silo's data directory to this machine and pass it with --key-file FILE",
                e
            );
        }
        catch (Exception e) when (e is CouncilUnreachableException or CouncilRefusedException)
        {
            NoteFailure(e.Message);
            return e is CouncilRefusedException ? s_retryRefused : s_retryUnreachable;
        }
    }

    private async Task JoinAsync(CancellationToken stop)
    {
        Invariant.Check(Id.Value == 0);
        if (await new Admission(_self, _council).JoinAsync(Map?.View, Heartbeat(), stop) is not { } id)
        {
            LogDrained(_self.Name);
            _phase = Phase.Drained;
            return;
        }
        (Id, _phase, _viewIndex, _offeredVoter) = (id, Phase.Admitted, 0, 0);
        Joined?.Invoke(id);
        _audit.Restart();
    }

    private SiloHeartbeat Heartbeat() => new(Id, _self.Incarnation, _viewIndex) { Facts = Facts };

    private async Task PollAsync(CancellationToken stop)
    {
        Invariant.Check(Id.Value != 0);
        CouncilAnswer answer = await _council.AskAsync(Heartbeat(), stop);
        if (answer.Error == RumError.StaleView)
        {
            // The next join is refused if a later process has replaced this one.
            (Id, _phase) = (default, Phase.Joining);
            return;
        }
        var beat = answer as SiloHeartbeatAnswer ?? throw new CouncilRefusedException(answer.Error, answer.Message);
        Secured?.Invoke(beat.Security);
        Plane?.Learn(beat.News.Plane);
        // The next heartbeat confirms the change to an operator who waits for it.
        if (Keys is not null && await Keys.FollowAsync(_council, beat.News, stop))
            NewsSoon();
        if (HasChange(beat))
            _pace.NoteChange();
        (_charged, _newestIndex) = (beat.Charged, Math.Max(_newestIndex, beat.Decree));

        // The limits come before the first view, with which pages begin to arrive.
        await Offer.FollowAsync(Id, beat, _overflow.IsStuck, stop);
        long offered = Offer.Bytes;
        if (await _sparse.FollowAsync(Id, offered, beat, stop))
            News();
        await FollowViewAsync(beat.ViewDecree, stop);
        await FollowSnapshotsAsync(beat.SnapshotsDecree, stop);
        await OfferVoterAsync(stop);
        if (beat.LastDrop > _drops.Confirmed)
            await FollowDropsAsync(stop);
        if (Map is not null && await _repairs.FollowAsync(Id, beat, offered, _overflow.IsActive, Map.View, stop))
            News();
        if (await _catchUps.StepAsync(Id, stop))
            News();
        if (Map is not null)
            await _overflow.FollowAsync(Id, offered, beat.Charged, Map.View, stop);
        await _audit.StepAsync(stop);
        _drops.ExpireKeptPages();
    }

    private bool HasChange(SiloHeartbeatAnswer beat) =>
        beat.LastDrop > _drops.Confirmed
        || (
            Map is { View.Members.Count: > SmallClusterSilos }
                ? beat.Charged != _charged || beat.ViewDecree > _viewIndex || beat.SnapshotsDecree > _snapshotsIndex
                : beat.Decree > _newestIndex
        );

    private async Task FollowViewAsync(ulong index, CancellationToken stop)
    {
        if (index <= _viewIndex || await FetchViewAsync(stop) is not { } view)
            return;
        Viewed?.Invoke(view);
        if (Pause is not null)
            await Pause.FollowAsync(view.Decree, stop);
        await _server.SetViewAsync(view);
        await AddressHeartbeatsAsync(view);
        (_map, _viewIndex) = (new ShardMap(view), view.Decree);
        LogView(view.Decree);
        _serving.TrySetResult();
    }

    private async Task<ClusterView?> FetchViewAsync(CancellationToken stop)
    {
        ClusterView? known = Map?.View.Decree == _viewIndex ? Map.View : null;
        var answer =
            await _council.AskAsync(new GetView(_viewIndex) { Changes = known is not null }, stop) as ViewAnswer;
        // If a change does not fit, the whole view still does.
        return answer?.Over(known)
            ?? (
                answer?.Change is null
                    ? null
                    : (await _council.AskAsync(new GetView(_viewIndex), stop) as ViewAnswer)?.View
            );
    }

    // The page thread's heartbeats go to every voter, so the next leader has already heard from each silo. That
    // includes a drained one, which may lead until it exits. A silo that is alone sends none, and sleeps.
    private Task AddressHeartbeatsAsync(ClusterView view)
    {
        Member[] others = [.. view.Members.Where(member => member.Id != Id)];
        return Array.TrueForAll(others, static member => member.State == MemberState.Left)
            ? _server.StopSignsAsync()
            : _server.StartSignsAsync(
                Id,
                [.. others.Where(static it => it.Council).Select(PeerOf).OfType<PeerAddress>()]
            );
    }

    private async Task FollowSnapshotsAsync(ulong index, CancellationToken stop)
    {
        if (index <= _snapshotsIndex)
            return;
        _snapshotsIndex = index;
        SnapshotsChanged?.Invoke();
        if (Pause is not null)
            await Pause.FollowAsync(_viewIndex, stop);
    }

    private async Task OfferVoterAsync(CancellationToken stop)
    {
        if (Seat?.Invoke() is not (> 0 and ulong voter) || voter == _offeredVoter)
            return;
        await _council.ReportAsync(new OfferSeat(Id, _self.Incarnation, voter), stop);
        _offeredVoter = voter;
    }

    private async Task FollowDropsAsync(CancellationToken stop)
    {
        DropsAnswer? next;
        do
        {
            // A million segments may have been freed, and a silo that drops them is not hung.
            Turned?.Invoke();
            if ((next = await _drops.FetchAsync(Life, stop)) is null)
                return;
            // A shard must no longer be served when it is dropped. A deposed leader may lack that view.
            await FollowViewAsync(next.ViewDecree, stop);
            if (next.ViewDecree > _viewIndex)
                return;
            long sparsePages = _server.SparseUse.Pages;
            await _drops.ExecuteAsync(next.Drops);
            // A full silo that waits for these drops must find the capacity that they have freed.
            if (_server.SparseUse.Pages < sparsePages)
                await _council.AskAsync(Heartbeat(), stop);
            await _drops.ConfirmAsync(Life, next.Drops, stop);
        } while (next.More);
    }

    private void NoteFailure(string message)
    {
        if (_failure == message)
            return;
        _failure = message;
        if (message.Length > 0)
            LogTrouble(message);
        else
            LogRecovered();
    }

    [LoggerMessage(210, LogLevel.Information, "joined as silo {Id} under the name {Name}, incarnation {Incarnation}")]
    private partial void LogJoined(string name, ushort id, string incarnation);

    [LoggerMessage(211, LogLevel.Debug, "serving the view at log index {Decree}")]
    private partial void LogView(ulong decree);

    [LoggerMessage(213, LogLevel.Warning, "{Trouble}; retrying")]
    private partial void LogTrouble(string trouble);

    [LoggerMessage(214, LogLevel.Information, "the council is reachable again")]
    private partial void LogRecovered();

    [LoggerMessage(209, LogLevel.Information, "silo {Name} was drained and has left the cluster")]
    private partial void LogDrained(string name);

    [LoggerMessage(215, LogLevel.Information, "left the cluster as silo {Id}")]
    private partial void LogLeft(ushort id);

    [LoggerMessage(
        217,
        LogLevel.Warning,
        "this silo stores {Pages} pages ({Size}) of {Segments} segments; pages without another copy "
            + "are lost when it exits, unless a snapshot holds them. Use rum silo drain to move them first"
    )]
    private partial void LogLeavesPages(long pages, string size, long segments);

    [LoggerMessage(216, LogLevel.Warning, "could not notify the council that this silo is leaving: {Reason}")]
    private partial void LogLeaveFailed(string reason);
}
