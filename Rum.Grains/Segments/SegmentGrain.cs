using Orleans.Placement;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Dashboard;
using Rum.Grains.Inspection;
using Rum.Grains.Placement;
using Rum.Silo.Control;

namespace Rum.Grains.Segments;

/// <summary>
/// Takes a segment's commands to the council, and tells its watchers what has changed. Reentrant, because the council
/// puts calls into an order. Stays active while its segment exists, so that the activations of a silo are the segments
/// that it holds first.
/// </summary>
[HashBasedPlacement]
[Immovable]
[KeepAlive]
[Orleans.Concurrency.Reentrant]
internal sealed partial class SegmentGrain(
    GrainCouncil council,
    GrainRing ring,
    LocalGrains local,
    GrainCallCounters counters,
    GrainStates states,
    NameFeed feed
) : Grain, ISegmentGrain, IAllocatedSegment, ISegmentInspection, IRingGrain
{
    // A key that is made and freed again and again keeps its activation.
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    private SegmentKey _key;
    private SegmentId _segment;
    private IGrainTimer? _leaving;
    private bool _wasFreed;

    // Its key is not a segment id, but a name or number that was typed into the dashboard. It serves GetState only.
    private bool _isLookup;

    // A watched grain moves by itself.
    ShardId? IRingGrain.Shard => _watchers is null ? Shard : null;

    private ShardId? Shard { get; set; }

    // A watched grain outlives its segment.
    SegmentId IRingGrain.Segment => _watchers is null ? Segment : default;

    private SegmentId Segment { get; set; }

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _isLookup = !GrainKeys.TryParseSegment(this.GetPrimaryKeyString(), out _key, out _segment);
        if (_isLookup)
            return Task.CompletedTask;
        local.Add(GrainContext, this);
        ResumeWatching();
        // Calls that only ask, about a segment that isn't there, must not leave an activation behind.
        LeaveSoon();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        local.Remove(GrainContext);
        _watchers?.Dispose();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task ActivateAsync(ushort firstShard)
    {
        if (!_wasFreed)
            Stay(_segment, _key.Value, new ShardId(firstShard));
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<SegmentReply> CreateAsync(CreateSegment call) =>
        !_isLookup && _key.IsAnonymous
            ? Task.FromResult(Refused("anonymous memory is allocated by its session"))
            : DecideAsync(
                GrainCall.SegmentCreate,
                call.Mark,
                GrainCouncil.AllocateOf(new SessionId(call.Mark.Session), _key.Value, call) with
                {
                    Tag = TagOf(call.Name, call.Kind),
                }
            );

    /// <inheritdoc/>
    public Task<SegmentReply> OpenAsync(OpenSegment call) =>
        !_isLookup && (_key.IsAnonymous || call.Mode > (byte)OpenMode.WriteElseRead)
            ? Task.FromResult(
                Refused(
                    _key.IsAnonymous ? "anonymous memory has no key to open it by" : $"open mode {call.Mode} is unknown"
                )
            )
            : DecideAsync(
                GrainCall.SegmentOpen,
                call.Mark,
                new Open(new SessionId(call.Mark.Session), _key.Value, (OpenMode)call.Mode)
                {
                    Tag = TagOf(call.Name, call.Kind),
                }
            );

    /// <inheritdoc/>
    public Task<SegmentReply> CloseAsync(SegmentCall call) =>
        DecideAsync(
            GrainCall.SegmentClose,
            call.Mark,
            new Close(new SessionId(call.Mark.Session), new SegmentId(call.Segment))
        );

    /// <inheritdoc/>
    public Task<SegmentReply> ResizeAsync(ResizeSegment call) =>
        DecideAsync(
            GrainCall.SegmentResize,
            call.Mark,
            new Resize(new SessionId(call.Mark.Session), new SegmentId(call.Segment), call.Size)
        );

    /// <inheritdoc/>
    public Task<SegmentReply> ChargeAsync(ChargeSegment call) =>
        DecideAsync(
            GrainCall.SegmentCharge,
            call.Mark,
            new ChargeExtents(
                new SessionId(call.Mark.Session),
                new SegmentId(call.Segment),
                call.FirstExtent,
                call.Count,
                call.Charged
            )
        );

    /// <inheritdoc/>
    public async Task<SegmentReply> FreeAsync(SegmentCall call)
    {
        // By key where the caller named the segment so: then it is the one that has the key now.
        var free = new Free(
            new SessionId(call.Mark.Session),
            new SegmentId(call.Segment),
            call.Segment == 0 ? _key.Value : UInt128.Zero
        );
        SegmentReply reply = await DecideAsync(GrainCall.SegmentFree, call.Mark, free);
        if (reply.Reply.Error == (ushort)RumError.None)
        {
            if (call.Segment == 0 || call.Segment == Segment.Value)
                (Segment, _wasFreed) = (default, true);
            LeaveSoon();
        }
        return reply;
    }

    /// <inheritdoc/>
    public async Task<SegmentDescription> DescribeAsync()
    {
        (GrainReply reply, SegmentDetails? details) = await ShowAsync();
        if (details is not { Info: { } info })
            return new SegmentDescription(reply, 0, 0, 0, 0, 0, 0, 0, 0, 0);
        return new SegmentDescription(
            reply,
            info.Id.Value,
            info.Size,
            (ushort)info.Flags,
            info.Owner.Value,
            info.Writer.Value,
            info.Readers,
            details.Token,
            ring.HomeOf(details.FirstShard).Value,
            ring.Self.Value
        );
    }

    /// <inheritdoc/>
    public async Task<SegmentStatistics> StatisticsAsync()
    {
        (GrainReply reply, SegmentDetails? details) = await ShowAsync();
        IReadOnlyList<SegmentPlace> places = details?.Places ?? [];
        return new SegmentStatistics(
            reply,
            details?.Info.Charged ?? 0,
            [.. places.Select(p => p.Silo.Value)],
            [.. places.Select(p => p.Extents)],
            [.. places.Select(p => p.Bytes)]
        );
    }

    /// <inheritdoc/>
    public async Task<Dictionary<string, object>> GetState()
    {
        if (_isLookup)
            DeactivateOnIdle();
        Dictionary<string, object> state = await states.OfSegmentAsync(this.GetPrimaryKeyString());
        if (_watchers is { } watchers)
            state["WatchingSilos"] = watchers.Count;
        return state;
    }

    private void RefuseLookup()
    {
        if (!_isLookup)
            return;
        DeactivateOnIdle();
        throw new ArgumentException(
            $"'{this.GetPrimaryKeyString()}' is not a segment id: expected 32 hex digits, or # and a number."
        );
    }

    private async Task<(GrainReply Reply, SegmentDetails? Details)> ShowAsync()
    {
        RefuseLookup();
        CouncilAnswer answer = await council.AskAsync(new ShowSegment(_key.Value, _segment));
        SegmentDetails? details = (answer as SegmentAnswer)?.Details;
        if (details is not null)
            Stay(details.Info.Id, details.Info.Key, details.FirstShard);
        else if (answer.Error == RumError.NotFound)
            LeaveSoon();
        return (GrainCouncil.ReplyOf(answer), details);
    }

    private async Task<SegmentReply> DecideAsync(GrainCall call, RequestMark mark, Command command)
    {
        RefuseLookup();
        counters.Count(call);
        (GrainReply reply, Result? result) = await council.DecideAsync(mark, command);
        if (result?.Error == RumError.None && command is Allocate or Resize or Free or PublishDraft)
            _watchers?.Refresh();
        // The address of a grant is not the segment's own name.
        if (result is SegmentResult { Error: RumError.None } opened && KeyOwner.Of(mark.Session).MayUse(opened.Segment))
            Stay(opened.Segment, opened.Key, opened.FirstShard);
        return GrainCouncil.ReplyOf(reply, result);
    }

    // The segment exists, and this is where it begins: the ring may not have been able to tell before.
    private void Stay(SegmentId segment, UInt128 key, ShardId first)
    {
        // A named segment was called by its number. Its own grain has its key.
        if (key != _key.Value)
        {
            DeactivateOnIdle();
            return;
        }
        (Segment, _wasFreed) = (segment, false);
        _leaving?.Dispose();
        _leaving = null;
        if (Shard == first)
            return;
        Shard = first;
        if (_watchers is null && ring.Elsewhere(first) is { } home)
            GrainContext.Migrate(GrainRing.Hint(home));
    }

    private void LeaveSoon()
    {
        _leaving?.Dispose();
        _leaving = this.RegisterGrainTimer(Leave, new GrainTimerCreationOptions(Linger, Timeout.InfiniteTimeSpan));
    }

    private async Task Leave(CancellationToken cancellation)
    {
        if (_wasFreed)
        {
            DeactivateUnlessWatched();
            return;
        }
        CouncilAnswer answer = await council.AskAsync(new ShowSegment(_key.Value, _segment));
        if (answer is SegmentAnswer { Details: { } details })
            Stay(details.Info.Id, details.Info.Key, details.FirstShard);
        // InvalidArgument: several tenants use the key, so it has no single home.
        else if (answer.Error is RumError.NotFound or RumError.InvalidArgument)
            DeactivateUnlessWatched();
        else
            LeaveSoon();
    }

    private static SegmentTag? TagOf(string? name, byte kind) =>
        name is null ? null
        : Enum.IsDefined((SegmentKind)kind) ? SegmentTag.Of(name, (SegmentKind)kind)
        : throw new ArgumentOutOfRangeException(nameof(kind), kind, "The kind of segment is unknown.");

    private static SegmentReply Refused(string why) =>
        new(new GrainReply((ushort)RumError.InvalidArgument, why, 0, 0), 0, UInt128.Zero, 0, 0, 0, 0);
}
