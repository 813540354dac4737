namespace Rum.KeyValue.Engine;

/// <summary>The most live data that clients may store (CONFIG SET maxmemory), looked at many times a second.</summary>
internal sealed class DataLimit : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Func<long?> _stored;
    private readonly Timer _timer;
    private readonly Lock _gate = new();
    private long _max;
    private bool _isDisposed;

    /// <summary>For a function that returns the bytes of live data, or null while they are being counted.</summary>
    public DataLimit(Func<long?> stored)
    {
        _stored = stored;
        _timer = new Timer(
            static limit => ((DataLimit)limit!).Look(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Bytes; 0: as many as the silos take.</summary>
    public long Max
    {
        get => Volatile.Read(ref _max);
        set
        {
            Volatile.Write(ref _max, value);
            Look();
        }
    }

    /// <summary>Whether there is more than that.</summary>
    public bool IsReached { get; private set; }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer.Dispose();
        }
    }

    private void Look()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            try
            {
                IsReached = Max > 0 && _stored() > Max;
            }
            catch (Exception e) when (e is RumException or ObjectDisposedException)
            {
                // The silos are lost or the server ends, which others report.
            }
            if (Max > 0)
                _timer.Change(Pause, Timeout.InfiniteTimeSpan);
        }
    }
}
