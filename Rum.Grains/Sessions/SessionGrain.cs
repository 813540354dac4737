using Orleans.Placement;
using Orleans.Runtime.Placement;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using Rum.FastPath.Linux;
using Rum.Grains.Carrying;
using Rum.Grains.Dashboard;
using Rum.Grains.Inspection;
using Rum.Grains.Placement;
using Rum.Silo.StateMachine;
using Rum.Silo.Usage;

namespace Rum.Grains.Sessions;

/// <summary>
/// A session, or a door where one is opened. It receives the heartbeats, holds the lifecycle and the statistics, and
/// migrates with both. Each heartbeat postpones its timer, so it asks the leader nothing while its program lives.
/// </summary>
[HashBasedPlacement]
[Immovable]
[Orleans.Concurrency.Reentrant]
internal sealed class SessionGrain(
    GrainCouncil council,
    SessionReviewer reviewer,
    GrainRing ring,
    SessionHomes homes,
    SessionMover mover,
    LocalGrains local,
    GrainCallCounters counters,
    IGrainFactory grains,
    GrainStates states
) : Grain, ISessionGrain, ISessionLifecycle, ISessionInspection, IRingGrain, IGrainMigrationParticipant
{
    private const string StandingKey = "rum.standing",
        TrackKey = "rum.track";

    // Short programs are gone by then, and others have sent a heartbeat.
    private const int FirstQuestionMsMax = 2000;

    // Silos may briefly disagree about its home.
    private const long StayNsMin = 3_000_000_000;

    private ulong _session;
    private SessionWatch? _watch;
    private SessionStanding? _migrated;
    private volatile ProgramTrack? _track;
    private IGrainTimer? _timer;
    private long _staysUntilNs;
    private bool _hasLeft;

    /// <summary>Any thread.</summary>
    public ulong Session => _session;

    /// <summary>Any thread.</summary>
    public ProgramTrack? Track => _track;

    /// <inheritdoc/>
    public ShardId? Shard => null;

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (GrainKeys.TryParseSession(this.GetPrimaryKeyString(), out _session))
            local.Add(GrainContext, this);
        if (_migrated is { } standing)
            Hear(standing);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        local.Remove(GrainContext);
        if (!_hasLeft && _track is { } track)
            mover.HandOver(_session, track, after: GrainContext.Deactivated);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        long nowNs = MonotonicClock.NowNs;
        if (_watch?.Life is { } life)
            dehydrationContext.TryAddValue(StandingKey, SessionPayloads.Encode(life.StandingAt(nowNs), status: null));
        dehydrationContext.TryAddValue(TrackKey, SessionPayloads.Encode(_track, withHistory: true, nowNs));
    }

    /// <inheritdoc/>
    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        long nowNs = MonotonicClock.NowNs;
        _staysUntilNs = nowNs + StayNsMin;
        if (rehydrationContext.TryGetValue(StandingKey, out byte[]? standing) && standing is not null)
            _migrated = SessionPayloads.DecodeStanding(standing).Standing;
        if (rehydrationContext.TryGetValue(TrackKey, out byte[]? track) && track is not null)
            _track = SessionPayloads.DecodeTrack(track, nowNs);
    }

    /// <inheritdoc/>
    public async Task<SessionReply> OpenAsync(OpenSessionCall call)
    {
        counters.Count(GrainCall.SessionOpen);
        if (_session != 0)
            return new SessionReply(
                new GrainReply(
                    (ushort)RumError.InvalidArgument,
                    "a session must be opened through a grain that is keyed by its nonce",
                    0,
                    0
                ),
                0,
                0
            );
        (GrainReply reply, Result? result) = await council.DecideAsync(
            default,
            new OpenSession(call.Nonce, call.Tenant, call.ClientName, call.LeaseMs) { Owner = new KeyOwner(call.Owner) }
        );
        DeactivateOnIdle();
        if (result is not SessionResult { Error: RumError.None } opened)
            return new SessionReply(reply, 0, 0);
        // Who can't be told now is told by the rebalancer of its silo; the session is open all the same.
        grains.GetGrain<ISessionGrain>(GrainKeys.OfSession(opened.Session.Value)).WatchAsync(opened.LeaseMs).Ignore();
        return new SessionReply(reply, opened.Session.Value, opened.LeaseMs);
    }

    /// <inheritdoc/>
    public Task WatchAsync(int leaseMs)
    {
        if (_session == 0 || _watch is not null)
            return Task.CompletedTask;
        long delayNs = Math.Clamp(leaseMs / 2, 0, FirstQuestionMsMax) * 1_000_000L;
        Continue(_watch = new SessionWatch(new SessionId(_session), MonotonicClock.NowNs + delayNs));
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task HeartbeatAsync(byte[] heartbeat)
    {
        counters.Count(GrainCall.SessionHeartbeat);
        (SessionStanding standing, ProgramStatus? status) = SessionPayloads.DecodeStanding(heartbeat);
        if (status is not null)
            _track = _track?.With(status, MonotonicClock.NowNs) ?? new ProgramTrack(status, MonotonicClock.NowNs);
        Hear(standing);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task InheritAsync(byte[] track)
    {
        if (SessionPayloads.DecodeTrack(track, MonotonicClock.NowNs) is { } earlier)
            _track = _track?.Merge(earlier) ?? earlier;
        return WatchAsync(leaseMs: 0);
    }

    /// <inheritdoc/>
    public async Task<byte[]> HistoryAsync()
    {
        // If this call has activated it, the session may have ended.
        await WatchAsync(leaseMs: 0);
        return SessionPayloads.Encode(_track, withHistory: true, MonotonicClock.NowNs);
    }

    /// <inheritdoc/>
    public async Task<GrainReply> HeartbeatAsync()
    {
        counters.Count(GrainCall.SessionHeartbeat);
        CouncilAnswer answer = await council.AskAsync(new CountHeartbeats([new SessionId(_session)]));
        if (answer is StandingsAnswer { Standings: [var standing] })
            Hear(standing);
        GrainReply reply = GrainCouncil.ReplyOf(answer);
        return _watch is { HasEnded: true }
            ? reply with
            {
                Error = (ushort)RumError.SessionExpired,
                Message = $"session {_session} has ended",
            }
            : reply;
    }

    /// <inheritdoc/>
    public async Task<SegmentReply> AllocateAsync(CreateSegment call)
    {
        counters.Count(GrainCall.SessionAllocate);
        (GrainReply reply, Result? result) = await council.DecideAsync(
            call.Mark,
            GrainCouncil.AllocateOf(new SessionId(_session), UInt128.Zero, call)
        );
        if (result is SegmentResult { Error: RumError.None } made)
        {
            RequestContext.Set(GrainCalls.PlaceByHashKey, true);
            if (ring.SiloOf(made.FirstShard) is { } home)
                RequestContext.Set(IPlacementDirector.PlacementHintKey, home);
            grains
                .GetGrain<IAllocatedSegment>(GrainKeys.OfSegment(default, made.Segment))
                .ActivateAsync(made.FirstShard.Value)
                .Ignore();
        }
        return GrainCouncil.ReplyOf(reply, result);
    }

    /// <inheritdoc/>
    public async Task<OwnedSegments> SegmentsAsync()
    {
        var owned = new List<ulong>();
        for (var after = default(SegmentId); ; )
        {
            CouncilAnswer answer = await council.AskAsync(
                new ListSegments(after, CouncilMachine.ListMax) { Session = new SessionId(_session) }
            );
            if (answer is not SegmentsAnswer page)
                return new OwnedSegments(GrainCouncil.ReplyOf(answer), []);
            owned.AddRange(
                page.Segments.Where(s => s.Owner.Value == _session || s.Writer.Value == _session)
                    .Select(s => s.Id.Value)
            );
            if (!page.More || page.Segments.Count == 0)
                return new OwnedSegments(GrainCouncil.ReplyOf(answer), [.. owned]);
            after = page.Segments[^1].Id;
        }
    }

    /// <inheritdoc/>
    public async Task<GrainReply> CloseAsync()
    {
        counters.Count(GrainCall.SessionClose);
        (GrainReply reply, _) = await council.DecideAsync(default, new CloseSession(new SessionId(_session)));
        if (reply.Error == (ushort)RumError.None)
            Leave();
        return reply;
    }

    /// <inheritdoc/>
    public async Task<Dictionary<string, object>> GetState()
    {
        Dictionary<string, object> state = await states.OfSessionAsync(
            _session,
            _watch?.Life?.StandingAt(MonotonicClock.NowNs)
        );
        // A question about a session that does not exist must not leave an activation behind.
        if (_timer is null && !state.ContainsKey("Session"))
            DeactivateOnIdle();
        return state;
    }

    private void Hear(SessionStanding standing)
    {
        _watch ??= new SessionWatch(new SessionId(_session), firstQuestionNs: 0);
        _watch.Hear(standing, MonotonicClock.NowNs);
        Continue(_watch);
    }

    private async Task ProposeAsync(SessionWatch watch)
    {
        // A timer may fire early, or be overtaken by a heartbeat.
        if (MonotonicClock.NowNs >= watch.DueNs)
        {
            SessionClaim claim = watch.Propose(MonotonicClock.NowNs);
            SessionStanding? answer = await reviewer.ReviewAsync(claim);
            watch.Conclude(answer, MonotonicClock.NowNs);
            if ((claim.Step, answer?.Phase) is (SessionStep.Suspect, SessionPhase.Unresponsive))
                counters.Count(GrainCall.SessionSuspect);
            if (watch.HasEnded && !_hasLeft)
                counters.Count(GrainCall.SessionExpire);
        }
        Continue(watch);
    }

    private void Continue(SessionWatch watch)
    {
        if (watch.HasEnded)
            Leave();
        if (_hasLeft)
            return;
        long nowNs = MonotonicClock.NowNs;
        TimeSpan wait = TimeSpan.FromMilliseconds((Math.Max(0, watch.DueNs - nowNs) / 1_000_000) + 1);
        _timer?.Change(wait, Timeout.InfiniteTimeSpan);
        _timer ??= this.RegisterGrainTimer(
            ProposeAsync,
            watch,
            new GrainTimerCreationOptions(wait, Timeout.InfiniteTimeSpan) { KeepAlive = true, Interleave = true }
        );
        if (watch.Life is null || nowNs < _staysUntilNs || homes.Find(_session) is not { IsHere: false } home)
            return;
        _staysUntilNs = nowNs + StayNsMin;
        mover.MoveAsync(this, home.Address).Ignore();
    }

    private void Leave()
    {
        _hasLeft = true;
        _timer?.Dispose();
        _timer = null;
        DeactivateOnIdle();
    }
}
