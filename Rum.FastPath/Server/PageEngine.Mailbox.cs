using Rum.Core;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <content>What other threads ask of it, and read of it without asking.</content>
internal sealed partial class PageEngine
{
    public EnginePlace Place => _pool.Place;

    /// <summary>The view in force, null before the first.</summary>
    public ServerView? View => _gate.View;

    public Learner Learner => _learner;

    public ControlMessages Control => _control;

    public SignsOfLife Signs => _signs;

    public ProbeHandler Probes => _probes;

    public ref readonly PageServerCounters Counters => ref _counts.Value;

    public TimeHistogram ServiceTimes { get; } = new();

    public PageSamples Samples { get; } = new();

    public Keys.SealRule Security
    {
        get => _security;
        set => _security = value;
    }

    /// <summary>Whether silos that learn from this one wait for a turn. Its own thread.</summary>
    public bool HasCopiesWaiting => Array.Exists(_ports, static port => port.Copies.Count > 0);

    /// <summary>Its own thread.</summary>
    public IEnumerable<QueueLength> Queues =>
        [
            new("operations", _mailbox.Count, _options.QueueMax),
            .. _control.Queues,
            new("drops", _drops.Count, _options.QueueMax),
            _cuts.Queue,
        ];

    /// <summary>These are for its own thread, in an operation that was posted.</summary>
    public void SetView(ServerView view)
    {
        if (_gate.View != null && _gate.View.Decree >= view.Decree)
            return;
        // What is held is held for the replicas of the old view.
        _responder.ReleaseHeld();
        _gate.Set(view);
    }

    public void StartSigns(SiloId silo, PeerAddress[] peers) => _signs.Start(silo, peers, _clock.NowNs);

    public void EndCut(ulong cut)
    {
        if (_pool.Cut == cut && _cuts.Cut != cut)
            _pool.EndCut();
    }

    /// <summary>Calls back when the slots of all that has been dropped are free again.</summary>
    public void WhenFreed(Action freed) => _drops.Add(freed, _clock.NowNs);

    /// <summary>Runs something short on its thread, between two bursts. Any thread.</summary>
    /// <exception cref="InvalidOperationException">The mailbox is full: the thread doesn't run.</exception>
    public void Post(Action<PagePool> operation, Action<Exception> refused) =>
        _mailbox.Post(() =>
        {
            try
            {
                operation(_pool);
            }
            catch (ArgumentException wrong)
            {
                refused(wrong);
            }
        });

    /// <summary>The same with a result.</summary>
    public Task<T> RunAsync<T>(Func<PagePool, T> operation)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(pool => done.SetResult(operation(pool)), done.SetException);
        return done.Task;
    }
}
