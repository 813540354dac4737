using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;

namespace Rum.Silo.Control;

/// <summary>
/// The programs that watch names at this silo. For each name the silo subscribes to its grain once, however many watch
/// it, and follows it by itself while there is no grain. Any thread.
/// </summary>
internal sealed class NameWatchers(NameFeed feed)
{
    public const int PerTenantMax = 4096;
    private const int WatchersMax = 16 * PerTenantMax;

    private readonly Lock _gate = new();
    private readonly Dictionary<WatchedName, Topic> _topics = [];
    private readonly Dictionary<KeyOwner, int> _perTenant = [];
    private INameGrains? _grains;
    private int _count;

    public NameFeed Feed => feed;

    public int Count => Volatile.Read(ref _count);

    public void Attach(INameGrains grains) => Volatile.Write(ref _grains, grains);

    /// <summary>An Orleans host may stop after its successor has started.</summary>
    public void Detach(INameGrains grains) => Interlocked.CompareExchange(ref _grains, null, grains);

    /// <summary>Starts or renews a subscription. <paramref name="send"/> must not block.</summary>
    public void Take(ControlOrigin origin, WatchName request, Action<CouncilAnswer> send)
    {
        // Without an answer, the program turns to another silo.
        if (!feed.IsCurrent)
            return;
        WatchedName name = request.Name;
        using Lock.Scope held = _gate.EnterScope();
        Topic? topic = _topics.GetValueOrDefault(name);
        if (topic?.Watchers.ContainsKey(origin) != true && !TryAdmit(name.Asker))
        {
            string why = $"a silo serves at most {PerTenantMax} watches of one tenant, and {WatchersMax} in all.";
            send(new CouncilAnswer(RumError.Unavailable, $"{why} Watch fewer names, or add silos.", 0, 0));
            return;
        }
        if (topic is null)
        {
            _topics[name] = topic = new Topic(new FollowedName(name, () => Tell(name)));
            _ = Task.Run(() => FollowAsync(topic));
        }
        else if (!topic.Name.IsKnownAt(request.AtLeast))
        {
            topic.IsBehind.Set();
        }
        (topic.Watchers[origin] = new Watcher(request.AtLeast, send)).Tell(topic.Name.Notice);
    }

    /// <summary>A grain reports a change.</summary>
    public void Notify(WatchedName name, NameNotice notice)
    {
        lock (_gate)
            _topics.GetValueOrDefault(name)?.Name.Learn(notice);
    }

    private bool TryAdmit(KeyOwner asker)
    {
        int own = _perTenant.GetValueOrDefault(asker);
        if (own == PerTenantMax || _count == WatchersMax)
            return false;
        (_perTenant[asker], _count) = (own + 1, _count + 1);
        return true;
    }

    // Each renewal returns the grain's state, which makes up for a lost notice and for a lost activation.
    private async Task FollowAsync(Topic topic)
    {
        FollowedName name = topic.Name;
        try
        {
            while (Expire(topic) is { } atLeast)
            {
                INameGrains? grains = Volatile.Read(ref _grains);
                if (grains is not null && await grains.SubscribeAsync(name.Name, atLeast) is { } notice)
                {
                    feed.Remove(name);
                    name.Learn(notice);
                }
                else
                {
                    feed.Add(name);
                    if (!name.IsKnownAt(atLeast))
                        await feed.RefreshAsync(name);
                }
                Tell(name.Name);
                await topic.IsBehind.WaitAsync(WatchName.RenewEvery, CancellationToken.None);
            }
        }
        finally
        {
            feed.Remove(name);
        }
    }

    // Returns the log index that the remaining watchers need; null: none remains, and the topic is gone.
    private ulong? Expire(Topic topic)
    {
        WatchedName name = topic.Name.Name;
        using Lock.Scope held = _gate.EnterScope();
        foreach ((ControlOrigin origin, _) in topic.Watchers.Where(static it => it.Value.HasExpired))
        {
            topic.Watchers.Remove(origin);
            _count--;
            if (--_perTenant[name.Asker] == 0)
                _perTenant.Remove(name.Asker);
        }
        if (topic.Watchers.Count > 0)
            return topic.Watchers.Values.Max(static it => it.AtLeast);
        _topics.Remove(name);
        return null;
    }

    private void Tell(WatchedName name)
    {
        using Lock.Scope held = _gate.EnterScope();
        if (!_topics.TryGetValue(name, out Topic? topic))
            return;
        foreach (Watcher watcher in topic.Watchers.Values)
            watcher.Tell(topic.Name.Notice);
    }

    private sealed record Topic(FollowedName Name)
    {
        public Dictionary<ControlOrigin, Watcher> Watchers { get; } = [];

        public AsyncSignal IsBehind { get; } = new(TimeProvider.System);
    }

    private sealed record Watcher(ulong AtLeast, Action<CouncilAnswer> Send)
    {
        private readonly long _sinceMs = Environment.TickCount64;
        private NameState? _sent;

        public bool HasExpired => Environment.TickCount64 - _sinceMs > WatchName.ExpiresAfter.TotalMilliseconds;

        public void Tell(NameNotice? notice)
        {
            if (notice is null || notice.Decree < AtLeast || notice.State == _sent)
                return;
            _sent = notice.State;
            Send(new NamesAnswer(notice.Decree, ViewDecree: 0, notice.Decree, [notice.State]));
        }
    }
}
