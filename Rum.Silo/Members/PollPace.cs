namespace Rum.Silo.Control;

/// <summary>
/// When a silo polls the leader next. One change is usually followed by more, so it polls often after one, and rarely
/// otherwise. One task waits; any thread may wake it.
/// </summary>
internal sealed class PollPace(TimeProvider time)
{
    public static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_idle = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_busyFor = TimeSpan.FromSeconds(2);

    // A leader in this process wakes the silo when there is a change.
    private static readonly TimeSpan s_withLocalLeader = TimeSpan.FromSeconds(30);

    // Changes are batched for so long, because confirming each would cost an fsync for which programs wait.
    private static readonly TimeSpan s_batchFor = TimeSpan.FromMilliseconds(20);

    private readonly AsyncSignal _wake = new(time);
    private long _changedAt,
        _polledAt;
    private volatile bool _isUrgent,
        _isBatching;

    /// <summary>A poll begins. Returns the usual pause after it.</summary>
    public TimeSpan BeginPoll(bool hasLocalLeader)
    {
        (_isUrgent, _polledAt) = (false, time.GetTimestamp());
        return hasLocalLeader ? s_withLocalLeader
            : time.GetElapsedTime(_changedAt) < s_busyFor ? Busy
            : s_idle;
    }

    public void NoteChange() => _changedAt = time.GetTimestamp();

    public void WakeNow()
    {
        _isUrgent = true;
        _wake.Set();
    }

    public void WakeSoon()
    {
        if (!_isBatching)
            _wake.Set();
    }

    public async Task WaitAsync(TimeSpan pause, CancellationToken stop)
    {
        bool wasWoken = await _wake.WaitAsync(pause, stop);
        _isBatching = true;
        while (
            wasWoken && !_isUrgent && s_batchFor - time.GetElapsedTime(_polledAt) is { TotalMilliseconds: >= 1 } left
        )
            await _wake.WaitAsync(left, stop);
        _isBatching = false;
    }
}
