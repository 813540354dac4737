using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>Repeats a request until it has an outcome or times out. Any thread.</summary>
internal sealed class MapClient : IDisposable
{
    private const int PauseMsMin = 10,
        PauseMsMax = 200;

    private readonly MapLink _link;
    private readonly string _map;
    private readonly MapFlags _flags;
    private readonly int _timeoutMs;
    private readonly bool _blocks;

    /// <summary>If it <paramref name="blocks"/>, each call completes synchronously, without the thread pool.</summary>
    public MapClient(RumSharedMapOptions options, bool blocks)
    {
        if (options.Timeout <= TimeSpan.Zero || options.Timeout > TimeSpan.FromDays(1))
            throw new ArgumentException("Timeout must be positive and at most one day.", nameof(options));
        if (options.ConnectTimeout < TimeSpan.Zero)
            throw new ArgumentException("ConnectTimeout must not be negative.", nameof(options));
        (_map, _blocks, _timeoutMs) = (options.Name, blocks, (int)Math.Ceiling(options.Timeout.TotalMilliseconds));
        _flags = options.DiscardLostData ? MapFlags.DiscardsLost : MapFlags.None;
        var dialer = new MapDialer(options, (socket, stream, silo) =>
            blocks ? new BlockingConnection(stream, silo, _timeoutMs) : new AsyncConnection(socket, stream, silo)
        );
        _link = new MapLink(dialer, _map, options.ConnectTimeout);
    }

    /// <summary>The time that is left before a deadline in <see cref="Environment.TickCount64"/>.</summary>
    public static TimeSpan Until(long deadlineMs) =>
        TimeSpan.FromMilliseconds(Math.Max(0, deadlineMs - Environment.TickCount64));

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
                if (_link.Connection is not { IsOpen: true, Capacity.IsCompleted: true } connection)
                    connection = await AwaitConnectionAsync(deadlineMs, cancellation).ConfigureAwait(false);
                reply = await connection.SendAsync(request, deadlineMs).WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                reply = MapReply.Failure(0, MapStatus.Unavailable, _link.Reason ?? reason);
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
                await PauseAsync(Random.Shared.Next(pauseMs / 2, pauseMs), cancellation).ConfigureAwait(false);
            if (Environment.TickCount64 >= deadlineMs)
                throw Failure(request, reply.Status, reason);
        }
    }

    public void Dispose() => _link.Dispose();

    private async Task<MapConnection> AwaitConnectionAsync(long deadlineMs, CancellationToken cancellation)
    {
        Task<MapConnection> connecting = _link.ConnectAsync();
        if (_blocks && Task.WaitAny([connecting], Until(deadlineMs)) < 0)
            throw new TimeoutException();
        MapConnection connection = await connecting.WaitAsync(Until(deadlineMs), cancellation).ConfigureAwait(false);
        while (connection.Capacity is { IsCompleted: false } capacity)
            await capacity.WaitAsync(Until(deadlineMs), cancellation).ConfigureAwait(false);
        return connection;
    }

    private Task PauseAsync(int ms, CancellationToken cancellation)
    {
        if (!_blocks)
            return Task.Delay(ms, cancellation);
        Thread.Sleep(ms);
        return Task.CompletedTask;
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
