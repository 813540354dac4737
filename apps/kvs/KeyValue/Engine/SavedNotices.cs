using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Tells the engine how far an append-only log is saved, at most once in 50 ms. Each notice wakes the thread pool,
/// which costs more than a commit's write, and no reply waits for what the engine does with it. Any thread.
/// </summary>
internal sealed class SavedNotices : IDisposable
{
    private const int DelayMs = 50;

    private readonly Action<CommitInfo> _engine;
    private readonly Timer _timer;
    private readonly Lock _gate = new();
    private CommitInfo? _delayed;
    private bool _isDisposed;

    public SavedNotices(Action<CommitInfo> engine) => (_engine, _timer) = (engine, new(_ => Flush()));

    /// <summary>An error passes at once, after what was saved before it.</summary>
    public void Add(CommitInfo saved)
    {
        lock (_gate)
        {
            if (saved.ErrorCode != 0 || _isDisposed)
            {
                Flush();
                _engine(saved);
            }
            else if (_delayed is { } earlier)
            {
                _delayed = earlier with { UntilAddress = Math.Max(earlier.UntilAddress, saved.UntilAddress) };
            }
            else
            {
                _delayed = saved;
                _timer.Change(DelayMs, Timeout.Infinite);
            }
        }
    }

    /// <summary>Later notices pass at once.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer.Dispose();
            Flush();
        }
    }

    private void Flush()
    {
        lock (_gate)
        {
            if (_delayed is { } saved)
                _engine(saved);
            _delayed = null;
        }
    }
}
