using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>
/// Serves one authenticated connection. Each partition has at most one call in flight, and the requests that arrive
/// meanwhile form its next call. Requests and values are reserved in the silo's buffers before they are read.
/// </summary>
/// <param name="stream">The connection.</param>
/// <param name="poller">Polls its socket.</param>
/// <param name="buffers">The silo's buffers, of which one connection gets only a share.</param>
/// <param name="isAllowed">Whether the client's key still holds.</param>
/// <param name="partitions">Makes the caller of a partition.</param>
/// <param name="onStalled">Called when the connection is closed because it holds buffers that others wait for.</param>
internal sealed class MapPeer(
    Stream stream,
    RequestPoller poller,
    MapBuffers buffers,
    Func<bool> isAllowed,
    Func<int, PartitionCaller> partitions,
    Action onStalled
)
{
    public const int StalledSecondsMax = 5;

    // Reserved with each small request, for its reply.
    private const int SmallValueBytesMax = KeyList.BytesMax;

    private readonly FrameReader _reader = new(stream);
    private readonly ReplySender _sender = new(stream);
    private readonly BufferBudget _small = new(MapBuffers.PartBytes / 4, buffers.Small),
        _largeRequests = new(MapRequest.BytesMax, buffers.LargeRequests),
        _largeReplies = new(MapLimits.ValueBytesMax, buffers.LargeReplies);
    private readonly Lane?[] _lanes = new Lane?[MapLimits.Partitions];
    private readonly List<Lane> _starting = [];

    // Guards the lanes.
    private readonly Lock _lock = new();
    private int _unansweredCalls;

    // Reserved for the large request that is being received.
    private volatile int _receiving;

    /// <summary>Returns when the key no longer holds, and throws when the connection ends.</summary>
    public async Task RunAsync()
    {
        using var seconds = new PeriodicTimer(TimeSpan.FromSeconds(1));
        _ = WatchAsync(seconds);
        Func<int, Task> reserveLarge = ReserveLargeAsync;
        try
        {
            while (await ReceiveAsync(reserveLarge).ConfigureAwait(false))
            {
                StartLanes();
                if (Volatile.Read(ref _unansweredCalls) == 0)
                    poller.Poll();
            }
        }
        finally
        {
            _largeRequests.Release(_receiving);
            // Requests that came before an invalid one hold reservations until they are served.
            StartLanes();
        }
    }

    private async Task ReserveLargeAsync(int bytes)
    {
        await _largeRequests.ReserveAsync(bytes).ConfigureAwait(false);
        _receiving = bytes;
    }

    // Ticks are counted, so that a pause of this process is not held against the client.
    private async Task WatchAsync(PeriodicTimer seconds)
    {
        (long reads, long writes, int stalled) = (0, 0, 0);
        while (await seconds.WaitForNextTickAsync().ConfigureAwait(false) && isAllowed())
        {
            bool stalls = (_receiving > 0 && reads == _reader.Reads) || (_sender.IsSending && writes == _sender.Writes);
            (reads, writes, stalled) = (_reader.Reads, _sender.Writes, stalls ? stalled + 1 : 0);
            if (stalled >= StalledSecondsMax && buffers.HasWaiters)
            {
                onStalled();
                break;
            }
            if (!_sender.IsSending)
                _sender.Send(
                    MapReply.Encode([new(0, MapStatus.Ok, MapReply.Protocol2, default)]),
                    null,
                    0,
                    gather: false
                );
        }
        await stream.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<bool> ReceiveAsync(Func<int, Task> reserveLarge)
    {
        ReadOnlyMemory<byte> frames = await _reader.ReadAsync(reserveLarge).ConfigureAwait(false);
        if (!isAllowed())
            return false;
        poller.NoteArrival();
        while (!frames.IsEmpty)
        {
            MapRequest request = MapRequest.Take(ref frames);
            if (request.ReturnsValue)
                request = request with { ValueBytesMax = SmallValueBytesMax };
            if (_receiving > 0)
            {
                Enqueue(request, _largeRequests, _receiving);
                _receiving = 0;
                continue;
            }
            int bytes = request.Bytes + SmallValueBytesMax;
            if (!_small.TryReserve(bytes))
            {
                StartLanes();
                await _small.ReserveAsync(bytes).ConfigureAwait(false);
            }
            Enqueue(request, _small, bytes);
        }
        return true;
    }

    private void Enqueue(in MapRequest request, BufferBudget budget, int reserved)
    {
        int index = KeyHash.PartitionOf(request);
        lock (_lock)
        {
            Lane lane = _lanes[index] ??= new Lane(partitions(index), buffers.Garbage);
            if (lane.Last?.Budget != budget)
            {
                lane.Calls.Enqueue(lane.Last = new Call(budget));
                Interlocked.Increment(ref _unansweredCalls);
            }
            lane.Last.Add(request, reserved);
            if (!lane.IsRunning)
                _starting.Add(lane);
            lane.IsRunning = true;
        }
    }

    private void StartLanes()
    {
        foreach (Lane lane in _starting)
            _ = DrainAsync(lane);
        _starting.Clear();
    }

    private async Task DrainAsync(Lane lane)
    {
        while (TryTake(lane) is { } call)
        {
            byte[] replies = await lane.CallAsync(call.TakeFrames()).ConfigureAwait(false);
            // The call's reservation covers its oversized gets while they wait, so it is released after them.
            if (!lane.Oversized.IsEmpty)
            {
                _sender.Send(replies, null, 0, gather: false);
                replies = [];
            }
            while (!lane.Oversized.IsEmpty)
                await RepeatOversizedAsync(lane).ConfigureAwait(false);
            _sender.Send(replies, call.Budget, call.Reserved, gather: Interlocked.Decrement(ref _unansweredCalls) > 0);
        }
    }

    private async Task RepeatOversizedAsync(Lane lane)
    {
        (byte[] gets, int bytes) = lane.Oversized.Take();
        if (_sender.HasFailed)
            return;
        await _largeReplies.ReserveAsync(bytes).ConfigureAwait(false);
        byte[] replies = _sender.HasFailed ? [] : await lane.CallAsync(gets).ConfigureAwait(false);
        _sender.Send(replies, _largeReplies, bytes, gather: true);
    }

    private Call? TryTake(Lane lane)
    {
        lock (_lock)
        {
            lane.IsRunning = lane.Calls.TryDequeue(out Call? call);
            if (lane.Calls.Count == 0)
                lane.Last = null;
            return call;
        }
    }

    private sealed class Lane(PartitionCaller partition, GarbageThrottle garbage)
    {
        public Queue<Call> Calls { get; } = new();
        public Call? Last { get; set; }
        public OversizedGets Oversized { get; } = new();
        public bool IsRunning { get; set; }

        public async ValueTask<byte[]> CallAsync(byte[] frames)
        {
            byte[] replies = await partition.CallAsync(frames).ConfigureAwait(false);
            await garbage.CountAsync(frames.Length + replies.Length).ConfigureAwait(false);
            return Oversized.Extract(frames, replies);
        }
    }

    private sealed class Call(BufferBudget budget)
    {
        private byte[] _frames = [];
        private int _length;

        public BufferBudget Budget => budget;
        public int Reserved { get; private set; }

        public void Add(in MapRequest request, int reserved)
        {
            Reserved += reserved;
            if (_length + request.Bytes > _frames.Length)
                Array.Resize(ref _frames, Math.Min((2 * _length) + request.Bytes, Reserved));
            request.WriteTo(_frames.AsSpan(_length));
            _length += request.Bytes;
        }

        public byte[] TakeFrames()
        {
            Array.Resize(ref _frames, _length);
            return _frames;
        }
    }
}
