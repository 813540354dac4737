using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Drivers;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// A silo's place in the cluster: joins, says that it lives, fetches views for the page server, carries out drops and
/// confirms them, leaves. Asks for ever; what doesn't work is said once, and once more when it works again. Runs as one
/// task.
/// </summary>
internal sealed partial class Membership
{
    // Heartbeats are also how a silo learns of views and drops. Something new is mostly followed by more of it; when
    // nothing happens nobody waits.
    private static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(1);

    // The leader in this very process says when there is something, and knows that the silo lives: the beat is only for
    // what might have been missed.
    private static readonly TimeSpan IdleWithLocalLeader = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan BusyFor = TimeSpan.FromSeconds(2);

    // What many decrees in a row bring is fetched at once, and confirmed by one decree: each has its own fsync, for
    // which programs would wait.
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(20);

    // So many operations the page server takes at once beside what others ask of it.
    private const int DropsTogether = 64;

    // Up to this size, any log entry makes a silo poll faster, because the next one is likely to concern it.
    private const int SmallClusterSilos = 16;

    // Pages that were kept after a pause are freed when the silo has copied nothing for so long.
    private const long KeepMs = 120_000;

    private readonly Member _self;
    private readonly ICouncil _council;
    private readonly PageServer _server;
    private readonly AsyncSignal _news;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly TaskCompletionSource _serving = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CatchUpReports _catchUps;
    private readonly LeftoverAudit _audit;
    private readonly SparseBudget _sparse;
    private readonly OverflowWatch _overflow;
    private readonly RepairGuard _repairs;
    private SiloId _id;
    private ShardMap? _map;
    private ulong _viewDecree;
    private ulong _dropped,
        _carriedOut;
    private ulong _chargesAsOf;
    private ulong _offered;
    private ulong _snapshotsDecree;
    private volatile bool _urgent,
        _stopping,
        _gathering;
    private bool _joinSaid;
    private long _lastNewsMs;
    private long _keepsUntilMs;
    private long _charged;
    private string _trouble = "";

    /// <summary>Who joins, by whom, for which page server; null: by the system's time.</summary>
    public Membership(Member self, ICouncil council, PageServer server, ILogger log, TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        _news = new AsyncSignal(_time);
        _self = self;
        _council = council;
        _server = server;
        _log = log;
        Offer = new OfferFeed(self, council, log);
        _sparse = new SparseBudget(self, council, server, _time);
        server.WhenSparseRunsLow(News);
        _overflow = new OverflowWatch(self, council, server, log, _time);
        _overflow.Start(News);
        _repairs = new RepairGuard(council, server, log, _time);
        _audit = new LeftoverAudit(council, server, log, _time);
        _catchUps = new CatchUpReports(council, server, _time);
    }

    /// <summary>Told at each turn of its loop, at least every few seconds where another silo leads.</summary>
    public Action? Turned { get; init; }

    /// <summary>Told the number that the council gave this silo, at each join.</summary>
    public Action<SiloId>? Joined { get; init; }

    /// <summary>
    /// Told each new view before it is served; throws <see cref="SiloStartException"/> when this silo can't belong to
    /// that cluster.
    /// </summary>
    public Action<ClusterView>? Viewed { get; init; }

    /// <summary>The way to another silo, null for none.</summary>
    public Func<Member, PeerAddress?> PeerOf { get; init; } = static _ => null;

    /// <summary>How many of the silo's DPDK ports have no link.</summary>
    internal Func<int> DpdkLinksDown { get; init; } = static () => 0;

    /// <summary>The seat that this silo's disk is good for, 0 for none.</summary>
    public Func<ulong>? Seat { get; init; }

    /// <summary>Told at each answer of the council what silos do with who has no key.</summary>
    public Action<SecurityRule>? Secured { get; init; }

    internal OfferFeed Offer { get; }

    /// <summary>Null for a silo without keys.</summary>
    internal KeyFeed? Keys { get; init; }

    /// <summary>Followed before each view is served; null in some simulations.</summary>
    internal WritePauseFeed? Pause { get; init; }

    /// <summary>Reported to the council, and told of the council's record.</summary>
    internal PlaneState? Plane { get; init; }

    /// <summary>When the silo's process started, in Unix milliseconds.</summary>
    internal Func<long> StartedMs { get; init; } = static () => 0;

    /// <summary>The newest log index that the council has reported. Any thread.</summary>
    internal ulong Decree => Volatile.Read(ref _chargesAsOf);

    /// <summary>What this silo reports about itself now. Any thread.</summary>
    internal SiloFacts Facts =>
        (Keys?.AddTo(SiloFacts.OfThisBuild) ?? SiloFacts.OfThisBuild) with
        {
            Stopping = _stopping,
            StartedMs = StartedMs(),
            Plane = Plane?.Facts,
            DpdkLinksDown = (byte)DpdkLinksDown(),
            DpdkFallbacks = (ushort)_server.CountFallbacks(FastPath.Linux.MonotonicClock.NowNs),
            SparseBytes = _server.SparseUse.Pages << Layout.PageShift,
        };

    /// <summary>Told that something about snapshots has changed at the council.</summary>
    public Action? SnapshotsChanged { get; init; }

    /// <summary>Ends when the page server has its first view in which this silo is a member.</summary>
    public Task Serving => _serving.Task;

    /// <summary>Whether it is a member and the council answered lately.</summary>
    public bool Ready => _serving.Task.IsCompletedSuccessfully && Trouble.Length == 0;

    /// <summary>What keeps it from its place now, empty for nothing.</summary>
    public string Trouble => Volatile.Read(ref _trouble) is { Length: > 0 } trouble ? trouble : Beside?.Invoke() ?? "";

    /// <summary>What is in the way of those that this silo needs besides the council, empty for nothing.</summary>
    public Func<string>? Beside { get; init; }

    /// <summary>The number that the council gave it, 0 before.</summary>
    public SiloId Id => _id;

    /// <summary>The newest view that the page server has, null before the first.</summary>
    public ShardMap? Map => Volatile.Read(ref _map);

    /// <summary>
    /// Keeps the place until cancelled, or drained. Throws <see cref="SiloStartException"/> when another process has
    /// taken it for good.
    /// </summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            TimeSpan pause =
                _council.LeadsHere && Keys is not { IsRotating: true } ? IdleWithLocalLeader
                : NowMs - _lastNewsMs < BusyFor.TotalMilliseconds ? Busy
                : Idle;
            if (_server.IsLearning || _audit.UnderWay || _overflow.IsActive)
                pause = Busy;
            Turned?.Invoke();
            _urgent = false;
            long begun = NowMs;
            try
            {
                if (_id.Value == 0 && !await JoinAsync(stop))
                    return;
                await BeatAsync(stop);
                if (_catchUps.IsWaiting || _overflow.IsShedding)
                    pause = Busy;
                Recovered();
                SayJoin();
            }
            catch (CouncilUnreachableException e) when (e.WantsKey && Map is null)
            {
                // It has stored nothing yet. Later it is for the operator to say what becomes of its pages.
                throw new SiloStartException(
                    "the cluster requires a key, and this silo has none. Copy cluster.key from the "
                        + "first silo's data directory to this machine and pass it with --key-file FILE",
                    e
                );
            }
            catch (CouncilUnreachableException e)
            {
                Troubled(e.Message);
                pause = TimeSpan.FromMilliseconds(500);
            }
            catch (CouncilRefusedException e)
            {
                Troubled(e.Message);
                pause = TimeSpan.FromSeconds(1);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            try
            {
                bool told = await _news.WaitAsync(pause, stop);
                _gathering = true;
                for (long left; told && !_urgent && (left = begun + (long)Gather.TotalMilliseconds - NowMs) > 0; )
                    await _news.WaitAsync(TimeSpan.FromMilliseconds(left), stop);
                _gathering = false;
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>
    /// There is something new at the council: asks at once. Any thread; used where silo and council are one process.
    /// </summary>
    public void News()
    {
        _urgent = true;
        _news.Set();
    }

    /// <summary>The same where nobody waits for it: asks soon, with what else comes until then.</summary>
    public void NewsSoon()
    {
        if (!_gathering)
            _news.Set();
    }

    /// <summary>Tells the leader that this silo has begun to stop, so that no other silo relies on it.</summary>
    internal void NoteStopping()
    {
        _stopping = true;
        News();
    }

    /// <summary>Gives the place up, as far as the council can be told in time.</summary>
    public async Task LeaveAsync(CancellationToken patience)
    {
        if (_id.Value == 0)
            return;
        PagePoolStatistics held = _server.PoolStatistics;
        if (held.PagesStored > 0)
            LogLeavesPages(held.PagesStored, ByteSize.Format(held.PagesStored << Layout.PageShift), held.Segments);
        try
        {
            await DecideAsync(new Leave(_id, _self.Incarnation), patience);
            LogLeft(_id.Value);
        }
        catch (Exception e)
            when (e is CouncilUnreachableException or CouncilRefusedException or OperationCanceledException)
        {
            LogLeaveFailed(e.Message);
        }
    }

    // False: the silo was drained, and has no place any more.
    private async Task<bool> JoinAsync(CancellationToken stop)
    {
        // Pages of one cluster are never offered to another, which may have given the same numbers to its segments.
        if (
            Map is { } map
            && await _council.AskAsync(new GetView(0), stop) is ViewAnswer { View: { } now }
            && now.ClusterId != map.View.ClusterId
        )
            throw new SiloStartException(
                $"the other silos now belong to cluster {now.ClusterId}, but this silo stores pages of "
                    + $"cluster {map.View.ClusterId}, which no longer exists. Restart it to join them "
                    + $"without those pages."
            );
        Result result;
        try
        {
            result = await AskToJoinAsync(stop);
        }
        catch (CouncilRefusedException e) when (e.Error == RumError.Incompatible)
        {
            // A leader that was elected between the two requests has not seen the first.
            result = await AskToJoinAsync(stop);
        }
        if (result.Error == RumError.StaleView && await HasLeftAsync(stop))
        {
            LogDrained(_self.Name);
            return false;
        }
        if (result.Error == RumError.StaleView)
            throw new SiloStartException($"another process has replaced silo {_self.Name}: {result.Message}");
        _id = ((JoinResult)result).Silo;
        Joined?.Invoke(_id);
        _offered = 0;
        _viewDecree = 0;
        _audit.Restart();
        _joinSaid = false;
        return true;
    }

    // The leader admits only silos whose version it knows.
    private async Task<Result> AskToJoinAsync(CancellationToken stop)
    {
        await _council.AskAsync(Heartbeat(), stop);
        return await DecideAsync(new Join(_self), stop);
    }

    // One that was replaced is no member, or another one is where it was.
    private async Task<bool> HasLeftAsync(CancellationToken stop) =>
        await _council.AskAsync(new GetView(0), stop) is ViewAnswer { View.Members: { } members }
        && members.Any(member => member.Incarnation == _self.Incarnation && member.State == MemberState.Left)
        && !members.Any(member => member.Endpoint == _self.Endpoint && member.State != MemberState.Left);

    private SiloHeartbeat Heartbeat() => new(_id, _self.Incarnation, _viewDecree) { Facts = Facts };

    private async Task BeatAsync(CancellationToken stop)
    {
        CouncilAnswer answer = await _council.AskAsync(Heartbeat(), stop);
        if (answer.Error == RumError.StaleView)
        {
            // The join that follows is refused if a later process has the place; else the council had lost sight of
            // this one.
            _id = default;
            return;
        }
        if (answer is not SiloHeartbeatAnswer beat)
            throw new CouncilRefusedException(answer.Error, answer.Message);
        Secured?.Invoke(beat.Security);
        if (beat.News is not null)
            Plane?.Learn(beat.News.Plane);
        // The next heartbeat confirms the change to an operator who waits for it.
        if (Keys is not null && await Keys.FollowAsync(_council, beat.News, stop))
            NewsSoon();
        if (IsNews(beat))
            _lastNewsMs = NowMs;
        _charged = beat.Charged;
        _chargesAsOf = Math.Max(_chargesAsOf, beat.Decree);
        await Offer.FollowAsync(_id, beat, _overflow.IsStuck, stop);
        long offered = Offer.Bytes;
        // Before the first view, with which pages begin to arrive.
        if (await _sparse.FollowAsync(_id, offered, beat, stop))
            News();
        if (beat.ViewDecree > _viewDecree)
            await FetchViewAsync(stop);
        if (beat.SnapshotsDecree > _snapshotsDecree)
        {
            _snapshotsDecree = beat.SnapshotsDecree;
            SnapshotsChanged?.Invoke();
            if (Pause is not null)
                await Pause.FollowAsync(_viewDecree, stop);
        }
        if (Seat?.Invoke() is > 0 and ulong seat && seat != _offered)
            await OfferAsync(seat, stop);
        if (beat.LastDrop > _dropped)
            await DropAsync(stop);
        if (Map is not null && await _repairs.FollowAsync(_id, beat, offered, _overflow.IsActive, Map.View, stop))
            News();
        if (await _catchUps.StepAsync(_id, stop))
            News();
        if (Map is { } map)
            await _overflow.FollowAsync(_id, offered, beat.Charged, map.View, stop);
        await _audit.StepAsync(stop);
        if (_server.IsLearning)
            _keepsUntilMs = NowMs + KeepMs;
        else if (NowMs > _keepsUntilMs)
            _server.ForgetKept();
    }

    private bool IsNews(SiloHeartbeatAnswer beat) =>
        beat.LastDrop > _dropped
        || (
            Map is { View.Members.Count: > SmallClusterSilos }
                ? beat.Charged != _charged || beat.ViewDecree > _viewDecree || beat.SnapshotsDecree > _snapshotsDecree
                : beat.Decree > _chargesAsOf
        );

    private async Task FetchViewAsync(CancellationToken stop)
    {
        ClusterView? known = Map is { } map && map.View.Decree == _viewDecree ? map.View : null;
        if (
            await _council.AskAsync(new GetView(_viewDecree) { Changes = known is not null }, stop)
            is not ViewAnswer answer
        )
            return;
        ClusterView? view = answer.Over(known);
        // It should not be that a change doesn't fit; the whole view always does.
        if (view is null && answer.Change is not null)
            view = (await _council.AskAsync(new GetView(_viewDecree), stop) as ViewAnswer)?.View;
        if (view is null)
            return;
        Viewed?.Invoke(view);
        if (Pause is not null)
            await Pause.FollowAsync(view.Decree, stop);
        await _server.SetViewAsync(view);
        await GiveSignsAsync(view);
        Volatile.Write(ref _map, new ShardMap(view));
        _viewDecree = view.Decree;
        LogView(view.Decree);
        _serving.TrySetResult();
    }

    // To every seat, not to the leader alone: who leads next has heard of everybody already. A silo alone has nobody to
    // tell, and sleeps.
    private Task GiveSignsAsync(ClusterView view)
    {
        if (!view.Members.Any(member => member.State != MemberState.Left && member.Id != _id))
            return _server.StopSignsAsync();
        var peers = new List<PeerAddress>();
        foreach (Member member in view.Members)
        {
            // Also whose silo has left, drained: until it ends it may lead, and would take for dead whom it doesn't
            // hear.
            if (member.Council && member.Id != _id && PeerOf(member) is { } peer)
                peers.Add(peer);
        }
        return _server.StartSignsAsync(_id, [.. peers]);
    }

    private async Task CarryOutAsync(Drop[] drops)
    {
        if (Array.Exists(drops, static drop => drop.MayReturn))
            _keepsUntilMs = NowMs + KeepMs;
        if (Array.TrueForAll(drops, static drop => drop.Freed))
        {
            // Nobody has these segments any more, and their numbers never come again: in whatever order.
            await _server.DropSegmentsAsync(drops);
            _carriedOut = drops[^1].Sequence;
            return;
        }
        if (Array.TrueForAll(drops, static drop => drop.IsShard))
        {
            foreach (
                Task dropped in Array.ConvertAll(drops, drop => _server.DropShardAsync(drop.Shard, drop.MayReturn))
            )
                await dropped;
            _carriedOut = drops[^1].Sequence;
            return;
        }
        foreach (Drop drop in drops)
        {
            await (
                drop.IsShard ? _server.DropShardAsync(drop.Shard, drop.MayReturn)
                : drop.Freed ? _server.DropSegmentAsync(drop.Segment)
                : _server.DropPagesAsync(drop.Segment, drop.FirstPage, drop.PageCount)
            );
            _carriedOut = drop.Sequence;
        }
    }

    private async Task OfferAsync(ulong seat, CancellationToken stop)
    {
        await DecideAsync(new OfferSeat(_id, _self.Incarnation, seat), stop);
        _offered = seat;
    }

    private async Task DropAsync(CancellationToken stop)
    {
        bool more = true;
        while (more)
        {
            // A million segments may have been freed, and whoever carries that out isn't hung.
            Turned?.Invoke();
            if (
                await _council.AskAsync(new GetDrops(_id, _self.Incarnation, _dropped), stop) is not DropsAnswer answer
                || answer.Drops.Count == 0
            )
                return;
            // A shard that is dropped must not be answered for any more.
            if (answer.ViewDecree > _viewDecree)
                await FetchViewAsync(stop);
            // A deposed leader may have answered with an older view.
            if (answer.ViewDecree > _viewDecree)
                return;
            long sparse = _server.SparseUse.Pages;
            // Once only: that the council doesn't know of it yet, or that an old leader answers, doesn't mean that
            // nothing has been stored there since.
            foreach (Drop[] few in answer.Drops.Where(drop => drop.Sequence > _carriedOut).Chunk(DropsTogether))
                await CarryOutAsync(few);
            // A full silo that waits for these drops must find the capacity that they have freed.
            if (_server.SparseUse.Pages < sparse)
                await _council.AskAsync(Heartbeat(), stop);
            ulong last = answer.Drops[^1].Sequence;
            await DecideAsync(new Dropped(_id, _self.Incarnation, last), stop);
            _dropped = last;
            more = answer.More;
            LogDropped(answer.Drops.Count, last);
        }
    }

    private long NowMs => (long)_time.GetElapsedTime(0).TotalMilliseconds;

    private async Task<Result> DecideAsync(Command command, CancellationToken stop)
    {
        // As carried, so that no leader hands it to the grains.
        CouncilAnswer answer = await _council.AskAsync(new CommandRequest(default, command) { Carried = true }, stop);
        if (answer is not CommandAnswer decided)
            throw new CouncilRefusedException(answer.Error, answer.Message);
        if (decided.Result.Error is RumError.None or RumError.StaleView)
            return decided.Result;
        throw new CouncilRefusedException(decided.Result.Error, decided.Result.Message);
    }

    private void Troubled(string message)
    {
        if (_trouble == message)
            return;
        Volatile.Write(ref _trouble, message);
        LogTrouble(message);
    }

    // Whoever waits for this line finds a silo that serves.
    private void SayJoin()
    {
        if (_joinSaid || _viewDecree == 0)
            return;
        _joinSaid = true;
        LogJoined(_self.Name, _id.Value, _self.Incarnation.ToString());
    }

    private void Recovered()
    {
        if (_trouble.Length == 0)
            return;
        Volatile.Write(ref _trouble, "");
        LogRecovered();
    }

    [LoggerMessage(210, LogLevel.Information, "joined as silo {Id} under the name {Name}, incarnation {Incarnation}")]
    private partial void LogJoined(string name, ushort id, string incarnation);

    [LoggerMessage(211, LogLevel.Debug, "serving the view at log index {Decree}")]
    private partial void LogView(ulong decree);

    [LoggerMessage(212, LogLevel.Debug, "released the memory of {Count} freed segments or extents, up to drop {Last}")]
    private partial void LogDropped(int count, ulong last);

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

/// <summary>The council answered, but not with what was asked for.</summary>
internal sealed class CouncilRefusedException(RumError error, string message)
    : Exception($"the council refused: {message} ({error})")
{
    /// <summary>Why.</summary>
    public RumError Error { get; } = error;
}
