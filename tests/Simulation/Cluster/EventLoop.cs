namespace Rum.Simulation.Cluster;

/// <summary>
/// Where the asynchronous parts of a simulated process go on: one after the other, when the process runs, in the order
/// in which they became ready.
/// </summary>
internal sealed class EventLoop : SynchronizationContext
{
    private readonly Queue<(SendOrPostCallback Go, object? State)> _ready = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private volatile string? _foreignPost;

    public bool Idle => _ready.Count == 0;

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (Environment.CurrentManagedThreadId == _thread)
            _ready.Enqueue((d, state));
        else
            _foreignPost = Environment.StackTrace;
    }

    public override void Send(SendOrPostCallback d, object? state) =>
        throw new NotSupportedException("nothing in a simulation waits for another thread");

    /// <summary>Runs all that is ready; <paramref name="first"/> before that.</summary>
    public void Run(Action? first = null)
    {
        if (_foreignPost is { } stack)
            throw new InvalidOperationException($"another thread took part, so the seed cannot be repeated:\n{stack}");
        SynchronizationContext? before = Current;
        SetSynchronizationContext(this);
        try
        {
            first?.Invoke();
            while (_ready.TryDequeue(out (SendOrPostCallback Go, object? State) next))
                next.Go(next.State);
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }
}
