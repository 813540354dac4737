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
    private readonly long _sizeLimit;
    private readonly bool _blocks;

    /// <summary>If it <paramref name="blocks"/>, each call completes synchronously, without the thread pool.</summary>
    public MapClient(RumSharedMapOptions options, bool blocks)
    {
        if (options.Timeout <= TimeSpan.Zero || options.Timeout > TimeSpan.FromDays(1))
            throw new ArgumentException("Timeout must be positive and at most one day.", nameof(options));
        if (options.ConnectTimeout < TimeSpan.Zero)
            throw new ArgumentException("ConnectTimeout must not be negative.", nameof(options));
        if (options.SizeLimit < MapLimits.SizeLimitMin)
            throw new ArgumentException("SizeLimit is in bytes, and must be at least 1 MiB.", nameof(options));
        _sizeLimit = options.SizeLimit ?? 0;
        (_map, _blocks, _timeoutMs) = (options.Name, blocks, (int)Math.Ceiling(options.Timeout.TotalMilliseconds));
        _flags = options.DiscardLostData ? MapFlags.DiscardsLost : MapFlags.None;
        var dialer = new MapDialer(options, (socket, stream, silo) =>
            blocks ? new BlockingConnection(stream, silo) : new AsyncConnection(socket, stream, silo)
        );
        _link = new MapLink(dialer, _map, options.ConnectTimeout);
    }

    /// <summary>The deadline of a call that begins now.</summary>
    public long NewDeadlineMs => Environment.TickCount64 + _timeoutMs;

    /// <summary>The time that is left before a deadline in <see cref="Environment.TickCount64"/>.</summary>
    public static TimeSpan Until(long deadlineMs) =>
        TimeSpan.FromMilliseconds(Math.Max(0, deadlineMs - Environment.TickCount64));

    /// <summary>The reply is Ok, Absent or Conflict; every other outcome throws.</summary>
    public ValueTask<MapReply> SendAsync(MapRequest request, CancellationToken cancellation) =>
        SendAsync(request, NewDeadlineMs, cancellation);

    /// <summary>The same as part of a call whose requests share a deadline.</summary>
    public async ValueTask<MapReply> SendAsync(MapRequest request, long deadlineMs, CancellationToken cancellation)
    {
        request = request with { Flags = request.Flags | _flags, SizeLimit = request.Stores ? _sizeLimit : 0 };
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
                throw Failure(request, default, e.Message);
            }
            if (reply.Status <= MapStatus.Conflict)
                return reply;
            reason = reply.Status == MapStatus.Unknown ? reason : reply.Reason;
            if (reply.Status == MapStatus.Interrupted && request.Writes)
                request = request with { Flags = request.Flags | MapFlags.Repeated };
            if (reply.Status > MapStatus.Interrupted || Environment.TickCount64 >= deadlineMs)
                throw Failure(request, reply, reason);
            if (reply.Status != MapStatus.Deferred)
                await PauseAsync(Random.Shared.Next(pauseMs / 2, pauseMs), deadlineMs, cancellation)
                    .ConfigureAwait(false);
            if (Environment.TickCount64 >= deadlineMs)
                throw Failure(request, reply, reason);
        }
    }

    /// <summary>The sizes of all partitions, by their numbers.</summary>
    public Task<PartitionSize[]> MeasureAsync(long deadlineMs, CancellationToken cancellation)
    {
        return Task.WhenAll(Enumerable.Range(0, MapLimits.Partitions).Select(MeasureOneAsync));

        async Task<PartitionSize> MeasureOneAsync(int partition)
        {
            var request = new MapRequest(MapOperation.Measure, default) { Expected = partition };
            return PartitionSize.Read(
                (await SendAsync(request, deadlineMs, cancellation).ConfigureAwait(false)).Payload.Span
            );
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

    private Task PauseAsync(int ms, long deadlineMs, CancellationToken cancellation)
    {
        ms = Math.Min(ms, (int)Until(deadlineMs).TotalMilliseconds);
        if (!_blocks)
            return Task.Delay(ms, cancellation);
        Thread.Sleep(ms);
        return Task.CompletedTask;
    }

    private RumSharedMapException Failure(in MapRequest request, in MapReply reply, string reason)
    {
        if (request.Flags.HasFlag(MapFlags.Repeated))
            return new(
                RumSharedMapError.OutcomeUnknown,
                $"A write to map {_map} was interrupted, and may or may not take effect; read the key to find out. "
                    + $"Cause: {reason}"
            );
        return reply.Status switch
        {
            MapStatus.OutOfMemory => new(RumSharedMapError.OutOfMemory, $"Map {_map} cannot grow: {reason}")
            {
                LacksClusterMemory = reply.LacksClusterMemory,
            },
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
