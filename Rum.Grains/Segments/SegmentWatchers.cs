using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Utilities;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Watching;
using Rum.Silo.Control;

namespace Rum.Grains.Segments;

/// <summary>
/// The state of a watched segment's grain: the description and the observers, for each tenant apart, because tenants
/// that use the same name share the grain. Only in the grain's turns.
/// </summary>
/// <param name="changed">Called after observers were notified.</param>
internal sealed class SegmentWatchers(IGrainContext grain, NameFeed feed, Action changed) : IDisposable
{
    /// <summary>How long an observer stays without a renewal.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<KeyOwner, Audience> _audiences = [];
    private bool _isDisposed;

    public int Count => _audiences.Values.Sum(static it => it.Observers.Count);

    public async Task<SegmentNotice?> SubscribeAsync(ISegmentObserver observer, WatchedName name, ulong atLeast)
    {
        Audience audience = AudienceOf(name);
        audience.Observers.Subscribe(observer, observer);
        return feed.IsCurrent && (audience.Name.IsKnownAt(atLeast) || await feed.RefreshAsync(audience.Name) is null)
            ? audience.Notice
            : null;
    }

    /// <summary>After a command: only the council knows what the name now means to each tenant.</summary>
    public void Refresh() => feed.RefreshAsync([.. _audiences.Values.Select(static it => it.Name)]).Ignore();

    public void RemoveExpired()
    {
        foreach ((KeyOwner asker, Audience audience) in _audiences)
        {
            audience.Observers.ClearExpired();
            if (audience.Observers.Count == 0 && _audiences.Remove(asker))
                feed.Remove(audience.Name);
        }
    }

    public SegmentAudience[] Save() =>
        [
            .. from it in _audiences.Values
            where it.Notice is not null
            select new SegmentAudience(it.Notice!, [.. it.Observers]),
        ];

    public void Load(SegmentAudience[] saved)
    {
        foreach ((SegmentNotice notice, ISegmentObserver[] observers) in saved)
        {
            Audience audience = AudienceOf(notice.ToName());
            foreach (ISegmentObserver observer in observers)
                audience.Observers.Subscribe(observer, observer);
            audience.Name.Learn(notice.ToNotice());
        }
    }

    /// <summary>Stops following. <see cref="Save"/> still works.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        foreach (Audience audience in _audiences.Values)
            feed.Remove(audience.Name);
    }

    private Audience AudienceOf(WatchedName name)
    {
        if (_audiences.TryGetValue(name.Asker, out Audience? known))
            return known;
        var followed = new FollowedName(name, () => grain.Scheduler.QueueAction(() => Notify(name.Asker)));
        feed.Add(followed);
        return _audiences[name.Asker] = new Audience(followed);
    }

    private void Notify(KeyOwner asker)
    {
        if (_isDisposed || _audiences.GetValueOrDefault(asker) is not { Notice: { } notice } audience)
            return;
        audience.Observers.Notify(observer => observer.ChangedAsync(notice).Ignore());
        changed();
    }

    private sealed record Audience(FollowedName Name)
    {
        public ObserverManager<ISegmentObserver> Observers { get; } = new(Lifetime, NullLogger.Instance);

        public SegmentNotice? Notice => Name.Notice is { } known ? SegmentNotice.Of(Name.Name, known) : null;
    }
}
