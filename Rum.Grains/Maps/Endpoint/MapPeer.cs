using System.Buffers;
using Rum.Core;
using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>
/// Serves one authenticated connection. Each partition has at most one call in flight, and the requests that arrive
/// meanwhile form its next call.
/// </summary>
/// <param name="stream">The connection.</param>
/// <param name="poller">Polls its socket.</param>
/// <param name="isAllowed">Whether the client's key still holds.</param>
/// <param name="partitions">Makes the caller of a partition.</param>
internal sealed class MapPeer(
    Stream stream,
    RequestPoller poller,
    Func<bool> isAllowed,
    Func<int, PartitionCaller> partitions
)
{
    // Reading pauses at this many unanswered bytes. A request counts as a page at least, which it may load.
    private const int UnansweredBytesMax = 16 << 20;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);
    private static readonly byte[] s_heartbeat = MapReply.Encode([default]);

    private readonly FrameWriter _writer = new(stream);
    private readonly Lane?[] _lanes = new Lane?[MapLimits.Partitions];
    private readonly List<Lane> _starting = [];

    // Guards the lanes too.
    private readonly Lock _lock = new();
    private int _unanswered;
    private TaskCompletionSource? _answered;

    /// <summary>Returns when the key no longer holds, and throws when the connection ends.</summary>
    public async Task RunAsync()
    {
        using var heartbeats = new Timer(_ => Beat(), null, HeartbeatInterval, HeartbeatInterval);
        var reader = new FrameReader(stream);
        while (true)
        {
            ReadOnlyMemory<byte> frames = await reader.ReadAsync().ConfigureAwait(false);
            if (!isAllowed())
                return;
            poller.NoteArrival();
            Task capacity = Enqueue(frames);
            foreach (Lane lane in _starting)
                _ = DrainAsync(lane);
            _starting.Clear();
            await capacity.ConfigureAwait(false);
            if (Volatile.Read(ref _unanswered) == 0)
                poller.Poll();
        }
    }

    private void Beat()
    {
        if (!isAllowed())
            stream.Dispose();
        else if (_writer.Capacity.IsCompleted)
            _writer.Write(s_heartbeat, gather: false);
    }

    // The task completes when more may be read.
    private Task Enqueue(ReadOnlyMemory<byte> frames)
    {
        lock (_lock)
        {
            while (!frames.IsEmpty)
            {
                ReadOnlySpan<byte> frame = frames.Span;
                MapRequest request = MapRequest.Take(ref frames);
                int index = KeyHash.PartitionOf(request),
                    weight = Math.Max(request.Bytes, Layout.PageSize);
                Lane lane = _lanes[index] ??= new Lane(partitions(index));
                lane.Queued.Write(frame[..request.Bytes]);
                lane.Weight += weight;
                _unanswered += weight;
                if (!lane.IsRunning)
                    _starting.Add(lane);
                lane.IsRunning = true;
            }
            return _unanswered < UnansweredBytesMax
                ? Task.CompletedTask
                : (_answered = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private async Task DrainAsync(Lane lane)
    {
        while (TryTake(lane, out int weight) is { } frames)
        {
            byte[] replies = await lane.Partition.CallAsync(frames).ConfigureAwait(false);
            await _writer.Capacity.ConfigureAwait(false);
            _writer.Write(replies, gather: Release(weight) > 0);
        }
    }

    private byte[]? TryTake(Lane lane, out int weight)
    {
        lock (_lock)
        {
            (weight, lane.Weight) = (lane.Weight, 0);
            if (!(lane.IsRunning = weight > 0))
                return null;
            byte[] frames = lane.Queued.WrittenSpan.ToArray();
            lane.Queued.ResetWrittenCount();
            if (lane.Queued.Capacity > Lane.KeptBytesMax)
                lane.Queued = new();
            return frames;
        }
    }

    private int Release(int weight)
    {
        lock (_lock)
        {
            if ((_unanswered -= weight) < UnansweredBytesMax)
                _answered?.TrySetResult();
            return _unanswered;
        }
    }

    private sealed class Lane(PartitionCaller partition)
    {
        public const int KeptBytesMax = 32 << 10;

        public PartitionCaller Partition => partition;
        public ArrayBufferWriter<byte> Queued { get; set; } = new();
        public int Weight { get; set; }
        public bool IsRunning { get; set; }
    }
}
