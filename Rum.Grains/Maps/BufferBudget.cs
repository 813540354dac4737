namespace Rum.Grains.Maps;

/// <summary>
/// Bytes that are reserved before they are allocated. Waiters are served in order, so a large one is not starved. Each
/// connection has at most one waiter for its reader and one for each partition. Any thread.
/// </summary>
/// <param name="bytesMax">The bound, which no single reservation may exceed.</param>
/// <param name="parent">The budget that this one is a share of.</param>
internal sealed class BufferBudget(int bytesMax, BufferBudget? parent = null)
{
    private readonly Queue<(int Bytes, TaskCompletionSource Granted)> _waiting = new();
    private int _reserved;

    public bool HasWaiters
    {
        get
        {
            lock (_waiting)
                return _waiting.Count > 0;
        }
    }

    public async Task ReserveAsync(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, bytesMax);
        TaskCompletionSource? granted = null;
        lock (_waiting)
        {
            if (Fits(bytes))
                _reserved += bytes;
            else
                _waiting.Enqueue((bytes, granted = new(TaskCreationOptions.RunContinuationsAsynchronously)));
        }
        if (granted is not null)
            await granted.Task.ConfigureAwait(false);
        if (parent is not null)
            await parent.ReserveAsync(bytes).ConfigureAwait(false);
    }

    public bool TryReserve(int bytes)
    {
        lock (_waiting)
        {
            if (!Fits(bytes) || parent?.TryReserve(bytes) == false)
                return false;
            _reserved += bytes;
            return true;
        }
    }

    public void Release(int bytes)
    {
        parent?.Release(bytes);
        lock (_waiting)
        {
            _reserved -= bytes;
            while (_waiting.TryPeek(out var next) && next.Bytes <= bytesMax - _reserved)
            {
                _reserved += next.Bytes;
                _waiting.Dequeue().Granted.SetResult();
            }
        }
    }

    private bool Fits(int bytes) => _waiting.Count == 0 && bytes <= bytesMax - _reserved;
}
