using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.FastPath.Server.Pool;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Asks the council to move shards away when sparse pages fill this silo, or it holds more than it offers. Writes that
/// find it full wait for that, and fail only when the council finds no move.
/// Runs within <see cref="Membership"/>'s loop.
/// </summary>
internal sealed partial class OverflowWatch(
    Member self,
    ICouncil council,
    PageServer server,
    ILogger log,
    TimeProvider time
)
{
    // One refusal may rest on sizes from before a move that has just finished.
    private const int RefusalsMax = 2;
    private const long AskMs = 90,
        AskRarelyMs = 1000,
        ShedMs = 250,
        SettleMs = 10_000,
        WaitMsMax = 60_000;

    // Longer than a client's pause between retries, so that each waiting write sees a refusal.
    private const long QuietMs = 5000;

    private volatile bool _overflowed;
    private long _nextMs,
        _blockedMs,
        _waitingSinceMs;
    private long _askedAtPages;
    private long? _refusedAt;
    private bool _blocked;
    private int _refusals;
    private bool _mayWait = true;
    private long _nextShedMs;
    private int _shedRefusals;

    /// <summary>Whether the silo holds more than it offers.</summary>
    public bool IsShedding { get; private set; }

    /// <summary>Whether the council finds no move for that excess.</summary>
    public bool IsStuck => _shedRefusals > RefusalsMax;

    /// <summary>Whether <see cref="FollowAsync"/> should be called again soon.</summary>
    public bool IsActive => _overflowed || _blocked;

    /// <summary>Call before the first view. <paramref name="wake"/> runs on a page thread.</summary>
    public void Start(Action wake) =>
        server.WhenSparseOverflows(() =>
        {
            _overflowed = true;
            wake();
        });

    public async Task FollowAsync(SiloId silo, long offered, long charged, ClusterView view, CancellationToken stop)
    {
        long now = (long)time.GetElapsedTime(0).TotalMilliseconds,
            pages = server.SparseUse.Pages,
            free = offered - charged - (pages << Layout.PageShift);
        if (_blocked && (free >= ReserveSparse.StepBytes || (!_overflowed && now - _blockedMs > QuietMs)))
            (_blocked, _refusals, _nextMs, _refusedAt) = (false, 0, 0, null);
        if (_overflowed && (!_blocked || now >= _nextMs))
        {
            _overflowed = false;
            ShardId? shard = await server.TakeOverflowAsync();
            if (shard is not null && free < SparseOverflow.SlackPages * Layout.PageSize)
            {
                if (!_blocked)
                    _waitingSinceMs = now;
                (_blocked, _blockedMs) = (true, now);
                Judge(await AskAsync(silo, shard, view, stop), now);
            }
        }
        else if (!IsActive && now >= _nextMs && pages > _askedAtPages && free < offered / RelieveSilo.LowDivisor)
        {
            (_askedAtPages, _nextMs) = (pages, now + AskRarelyMs);
            await AskAsync(silo, null, view, stop);
        }
        IsShedding = offered < self.Capacity && free < 0;
        if (!IsShedding)
            _shedRefusals = 0;
        else if (now >= _nextShedMs)
            await ShedAsync(silo, view, now, stop);
        _askedAtPages = Math.Min(_askedAtPages, pages);
        if (_mayWait != _refusals < RefusalsMax)
            await server.SetOverflowWaitsAsync(_mayWait = !_mayWait);
    }

    private async Task ShedAsync(SiloId silo, ClusterView view, long now, CancellationToken stop)
    {
        // The refusals of a blocked write are counted apart.
        long? refusedAt = _refusedAt;
        RumError result = await AskAsync(silo, null, view, stop);
        _refusedAt = refusedAt;
        if (result == RumError.None)
            _shedRefusals = 0;
        else if (result == RumError.OutOfMemory && !IsStuck)
            _shedRefusals++;
        _nextShedMs = now + (IsStuck ? AskRarelyMs : ShedMs);
    }

    private void Judge(RumError result, long now)
    {
        if (result == RumError.None)
            _waitingSinceMs = now;
        bool waits = result is RumError.None or RumError.Pending && now - _waitingSinceMs < WaitMsMax;
        _refusals = waits ? 0 : _refusals + 1;
        _nextMs = now + (_refusals < RefusalsMax ? AskMs : AskRarelyMs);
        if (_refusals == RefusalsMax)
            LogFull(log);
    }

    private async Task<RumError> AskAsync(SiloId silo, ShardId? blocked, ClusterView view, CancellationToken stop)
    {
        if (await council.AskAsync(new Describe(), stop) is not StatusAnswer { Status: var status })
            return RumError.Pending;
        IEnumerable<(SiloId, long)> others =
            from it in status.Members
            where it is { Member.State: MemberState.Up, SilentMs: 0 } && it.Member.Id != silo
            // A new leader has no report of a silo for a moment. If that silo is full, it cancels the move.
            let sparse = status.Details.Silos.GetValueOrDefault(it.Member.Id)?.SparseBytes ?? 0
            orderby it.Offered - it.Charged - sparse descending
            select (it.Member.Id, sparse);
        long[] sizes = await server.MeasureShardsAsync(view.Shards.Count);
        IEnumerable<(ShardId, long)> shards =
            from it in sizes.Index()
            let shard = new ShardId((ushort)it.Index)
            where it.Item > 0 || shard == blocked || IsReceiving(shard)
            orderby shard != blocked, !IsReceiving(shard), it.Item descending
            select (shard, it.Item);
        var relieve = new RelieveSilo(
            new SiloLife(silo, self.Incarnation),
            blocked is not null,
            [.. shards.Take(RelieveSilo.ShardsMax)],
            [(silo, server.SparseUse.Pages << Layout.PageShift), .. others.Take(RelieveSilo.SilosMax - 1)]
        );
        CouncilAnswer answer = await council.AskAsync(new CommandRequest(default, relieve) { Carried = true }, stop);
        RumError result = (answer as CommandAnswer)?.Result.Error ?? RumError.Pending;
        if (result == RumError.None)
            LogMoving(log);
        _refusedAt = result == RumError.OutOfMemory && blocked is not null ? _refusedAt ?? time.GetTimestamp() : null;
        return _refusedAt is { } since && status.Members.Any(it => MayHelp(it, time.GetElapsedTime(since)))
            ? RumError.Pending
            : result;

        bool IsReceiving(ShardId shard) =>
            view.Shards[shard.Value].Replicas is [.., { State: ReplicaState.Learning } last] && last.Silo == silo;
    }

    // The council judged without an unresponsive silo. It also counted a receiver as stuck that has filled up, although
    // that one is about to move its own shards away.
    private static bool MayHelp(MemberStatus silo, TimeSpan refused) =>
        silo switch
        {
            { Member.State: MemberState.Up or MemberState.Silent, SilentMs: > 0 } => silo.SilentMs < WaitMsMax,
            { Member.State: MemberState.Silent } or { Learning: > 0 } => refused.TotalMilliseconds < SettleMs,
            _ => false,
        };

    [LoggerMessage(290, LogLevel.Information, "this silo is nearly full; moving shards to silos with free capacity")]
    private static partial void LogMoving(ILogger log);

    [LoggerMessage(
        291,
        LogLevel.Warning,
        "this silo is full and cannot move shards to others, so writes to files and sparse segments fail. "
            + "Free memory or add a silo"
    )]
    private static partial void LogFull(ILogger log);
}
