namespace Rum.SharedMap.Connections;

/// <summary>
/// Replaces a connection that has failed. One thread dials until a silo answers, so connecting needs nothing of the
/// thread pool, and the end of an outage is noticed without a caller waiting for it. Any thread.
/// </summary>
internal sealed class MapLink(MapDialer dialer, string map, TimeSpan? connectTimeout) : IDisposable
{
    private const int PauseMsMin = 10,
        PauseMsMax = 500;

    private readonly Lock _lock = new();
    private volatile MapConnection? _connection;

    // Not null while the thread runs.
    private TaskCompletionSource<MapConnection>? _dialing;
    private volatile string? _reason;
    private volatile bool _disposed;

    /// <summary>The latest connection, which may have failed.</summary>
    public MapConnection? Connection => _connection;

    /// <summary>Why the last attempt failed; null once one has succeeded.</summary>
    public string? Reason => _reason;

    /// <summary>Fails if the silos refuse, and for as long as an outage outlasts the connect timeout.</summary>
    public Task<MapConnection> ConnectAsync()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed, typeof(RumSharedMap));
            if (_connection is { IsOpen: true } open)
                return Task.FromResult(open);
            if (_dialing is null)
            {
                var dialing = new TaskCompletionSource<MapConnection>(
                    TaskCreationOptions.RunContinuationsAsynchronously
                );
                // The connection outlives this caller, and must not keep its AsyncLocal values.
                new Thread(() => Run(dialing)) { IsBackground = true, Name = "rum map dialer" }.UnsafeStart();
                _dialing = dialing;
            }
            return _dialing.Task;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            _dialing?.TrySetException(new ObjectDisposedException(typeof(RumSharedMap).FullName));
        }
        _connection?.Dispose();
    }

    private void Run(TaskCompletionSource<MapConnection> dialing)
    {
        try
        {
            MapConnection connection = Dial(dialing);
            lock (_lock)
            {
                (_connection, _dialing, _reason) = (connection, null, null);
                if (_disposed)
                    connection.Dispose();
            }
            dialing.TrySetResult(connection);
        }
        // Whatever ends the thread must reach the callers.
        catch (Exception e)
        {
            lock (_lock)
                _dialing = null;
            dialing.TrySetException(e);
        }
    }

    private MapConnection Dial(TaskCompletionSource<MapConnection> dialing)
    {
        long beganMs = Environment.TickCount64;
        for (int pauseMs = PauseMsMin; ; pauseMs = Math.Min(2 * pauseMs, PauseMsMax))
        {
            ObjectDisposedException.ThrowIf(_disposed, typeof(RumSharedMap));
            try
            {
                return dialer.Connect();
            }
            catch (IOException e)
            {
                _reason = e.Message;
            }
            if (Environment.TickCount64 - beganMs >= connectTimeout?.TotalMilliseconds)
                dialing.TrySetException(
                    new RumSharedMapException(RumSharedMapError.Unavailable, $"No silo of map {map} answers: {_reason}")
                );
            Thread.Sleep(Random.Shared.Next(pauseMs / 2, pauseMs));
        }
    }
}
