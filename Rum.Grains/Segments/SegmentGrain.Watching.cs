using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Placement;
using Rum.Grains.Watching;

namespace Rum.Grains.Segments;

/// <content>Its watchers. It stays active while it has any, and takes them along when it migrates.</content>
internal sealed partial class SegmentGrain : IWatchedSegment, IPublishedSegment, IGrainMigrationParticipant, IDisposable
{
    private const string WatchersKey = "rum.watchers";
    private static readonly TimeSpan UpkeepEvery = TimeSpan.FromSeconds(1);

    // Null while nobody watches, as is the case for most segments.
    private volatile SegmentWatchers? _watchers;
    private IGrainTimer? _upkeep;
    private SegmentAudience[]? _migrated;

    /// <inheritdoc/>
    public Task<SegmentNotice?> SubscribeAsync(ISegmentObserver observer, uint asker, ulong atLeast)
    {
        RefuseLookup();
        return Watchers().SubscribeAsync(observer, new WatchedName(_key.Value, new KeyOwner(asker)), atLeast);
    }

    /// <inheritdoc/>
    public Task<SegmentReply> PublishAsync(PublishSegment call)
    {
        var expected = new DraftBase(new SegmentId(call.BaseSegment), call.BaseToken);
        var publish = new PublishDraft(new(call.Mark.Session), new(call.Draft), _key.Value, expected);
        return DecideAsync(GrainCall.SegmentPublish, call.Mark, publish with { Tag = TagOf(call.Name, call.Kind) });
    }

    /// <inheritdoc/>
    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        if (_watchers is { } watchers)
            dehydrationContext.TryAddValue(WatchersKey, watchers.Save());
    }

    /// <inheritdoc/>
    public void OnRehydrate(IRehydrationContext rehydrationContext) =>
        rehydrationContext.TryGetValue(WatchersKey, out _migrated);

    /// <inheritdoc/>
    public void Dispose() => _watchers?.Dispose();

    private void ResumeWatching()
    {
        if (_migrated is not null)
            Watchers().Load(_migrated);
        _migrated = null;
    }

    private SegmentWatchers Watchers()
    {
        _upkeep ??= this.RegisterGrainTimer(UpkeepAsync, UpkeepEvery, UpkeepEvery);
        return _watchers ??= new SegmentWatchers(GrainContext, feed, OnNotified);
    }

    // A new version may begin on another silo.
    private void OnNotified()
    {
        counters.Count(GrainCall.SegmentNotify);
        _wasFreed = false;
        LeaveSoon();
    }

    private async Task UpkeepAsync()
    {
        _watchers?.RemoveExpired();
        if (_watchers is { Count: 0 })
        {
            _upkeep?.Dispose();
            (_watchers, _upkeep) = (null, null);
            LeaveSoon();
            return;
        }
        // A name without a segment follows the ring too, so that its grain leaves a silo that is drained.
        Shard ??= await ring.FindAsync(this.GetPrimaryKeyString(), byHash: false);
        if (ring.ElsewhereAheadOfDrain(Shard.Value) is { } home)
            GrainContext.Migrate(GrainRing.Hint(home));
    }

    private void DeactivateUnlessWatched()
    {
        if (_watchers is null)
            DeactivateOnIdle();
    }
}
