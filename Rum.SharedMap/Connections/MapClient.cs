using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>Keeps a connection, and repeats a request until it has an outcome or times out. Any thread.</summary>
internal sealed class MapClient(RumSharedMapOptions options) : IDisposable
{
    private const int PauseMsMin = 10,
        PauseMsMax = 200;

    private readonly MapDialer _dialer = new(options);
    private readonly string _map = options.Name;
    private readonly MapFlags _flags = options.DiscardLostData ? MapFlags.DiscardsLost : MapFlags.None;
    private readonly long _timeoutMs =
        options.Timeout > TimeSpan.Zero && options.Timeout <= TimeSpan.FromDays(1)
            ? (long)Math.Ceiling(options.Timeout.TotalMilliseconds)
            : throw new ArgumentException("Timeout must be positive and at most one day.", nameof(options));

    private readonly Lock _lock = new();
    private Task<MapConnection>? _connecting;
    private volatile MapConnection? _connection;
    private volatile bool _disposed;

    /// <summary>The reply is Ok, Absent or Conflict; every other outcome throws.</summary>
    public async ValueTask<MapReply> SendAsync(MapRequest request, CancellationToken cancellation)
    {
        long deadlineMs = Environment.TickCount64 + _timeoutMs;
        request = request with { Flags = request.Flags | _flags };
        string reason = "no silo answered";
        for (int pauseMs = PauseMsMin; ; pauseMs = Math.Min(2 * pauseMs, PauseMsMax))
        {
            cancellation.ThrowIfCancellationRequested();
            MapReply reply;
            try
            {
                if (_connection is not { IsOpen: true, Capacity.IsCompleted: true } connection)
                    connection = await AwaitConnectionAsync(deadlineMs, cancellation).ConfigureAwait(false);
                reply = await connection.SendAsync(request, deadlineMs).WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or TimeoutException)
            {
                reply = MapReply.Failure(0, MapStatus.Unavailable, e is IOException ? e.Message : reason);
            }
            // What was refused this time may have been applied before.
            catch (RumSharedMapException e) when (request.Flags.HasFlag(MapFlags.Repeated))
            {
                throw Failure(request, MapStatus.Unknown, e.Message);
            }
            if (reply.Status <= MapStatus.Conflict)
                return reply;
            reason = reply.Status == MapStatus.Unknown ? reason : reply.Reason;
            if (reply.Status == MapStatus.Interrupted && request.Writes)
                request = request with { Flags = request.Flags | MapFlags.Repeated };
            if (reply.Status > MapStatus.Interrupted || Environment.TickCount64 >= deadlineMs)
                throw Failure(request, reply.Status, reason);
            if (reply.Status != MapStatus.Deferred)
                await Task.Delay(Random.Shared.Next(pauseMs / 2, pauseMs), cancellation).ConfigureAwait(false);
            if (Environment.TickCount64 >= deadlineMs)
                throw Failure(request, reply.Status, reason);
        }
    }

    public void Dispose()
    {
        lock (_lock)
            _disposed = true;
        _connection?.Dispose();
    }

    private async Task<MapConnection> AwaitConnectionAsync(long deadlineMs, CancellationToken cancellation)
    {
        Task<MapConnection> connecting;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed, typeof(RumSharedMap));
            if (_connecting is null || (_connecting.IsCompleted && _connection is not { IsOpen: true }))
            {
                // The connection outlives this caller, and must not keep its AsyncLocal values.
                using (ExecutionContext.SuppressFlow())
                    _connecting = Task.Run(ConnectAsync, CancellationToken.None);
            }
            connecting = _connecting;
        }
        MapConnection connection = await connecting.WaitAsync(Until(deadlineMs), cancellation).ConfigureAwait(false);
        while (connection.Capacity is { IsCompleted: false } capacity)
            await capacity.WaitAsync(Until(deadlineMs), cancellation).ConfigureAwait(false);
        return connection;
    }

    private static TimeSpan Until(long deadlineMs) =>
        TimeSpan.FromMilliseconds(Math.Max(0, deadlineMs - Environment.TickCount64));

    private async Task<MapConnection> ConnectAsync()
    {
        MapConnection connection = await _dialer.ConnectAsync().ConfigureAwait(false);
        lock (_lock)
        {
            _connection = connection;
            if (_disposed)
                connection.Dispose();
        }
        return connection;
    }

    private RumSharedMapException Failure(in MapRequest request, MapStatus status, string reason)
    {
        if (request.Flags.HasFlag(MapFlags.Repeated))
            return new(
                RumSharedMapError.OutcomeUnknown,
                $"A write to map {_map} was interrupted, and may or may not take effect; read the key to find out. "
                    + $"Cause: {reason}"
            );
        return status switch
        {
            MapStatus.OutOfMemory => new(RumSharedMapError.OutOfMemory, $"Map {_map} cannot grow: {reason}"),
            MapStatus.Lost => new(RumSharedMapError.DataLost, $"Map {_map} has lost data: {reason}"),
            MapStatus.Forbidden => new(RumSharedMapError.Forbidden, $"Map {_map} cannot be opened: {reason}"),
            >= MapStatus.Incompatible => new(RumSharedMapError.Incompatible, $"Map {_map} cannot be read: {reason}"),
            _ => new(
                RumSharedMapError.Unavailable,
                $"Map {_map} was unavailable for {_timeoutMs / 1000.0} s: {reason}"
            ),
        };
    }
}
