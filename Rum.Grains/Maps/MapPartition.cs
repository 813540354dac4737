using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps;

/// <summary>
/// Serves one partition: opens its table on demand, and commits the calls that arrived during one commit together in
/// the next. Any thread.
/// </summary>
internal sealed class MapPartition(MapStorage storage, PartitionId id)
{
    private const int CallsMax = 4096;
    private const int BatchBytesMax = 256 << 10;

    private readonly PartitionSegment _segment = new(storage, id);
    private readonly Queue<Call> _waiting = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _running,
        _closing;

    // Of the running batch.
    private readonly List<Call> _calls = [];
    private readonly List<MapRequest> _requests = [];
    private MapTable? _table;

    public PartitionId Id => id;

    /// <summary>Answers each request with the same failure.</summary>
    public static byte[] Refuse(ReadOnlyMemory<byte> frames, MapStatus status, string reason)
    {
        MapReply refusal = MapReply.Failure(0, status, reason);
        var replies = new List<MapReply>();
        while (!frames.IsEmpty)
            replies.Add(refusal with { Id = MapRequest.Take(ref frames).Id });
        return MapReply.Encode([.. replies]);
    }

    /// <summary>The reply frames for valid request frames.</summary>
    public Task<byte[]> ExecuteAsync(byte[] frames)
    {
        if (frames.Length == 0)
            return Task.FromResult(frames);
        var call = new Call(frames);
        lock (_waiting)
        {
            if (_closing || _waiting.Count == CallsMax)
                return Task.FromResult(Refuse(frames, MapStatus.Unavailable, "its partition is moving or overloaded"));
            _waiting.Enqueue(call);
            if (Interlocked.Exchange(ref _running, true))
                return call.Task;
        }
        _ = RunAsync();
        return call.Task;
    }

    /// <summary>Serves the calls that have arrived, and then releases the segment.</summary>
    public Task CloseAsync()
    {
        lock (_waiting)
        {
            _closing = true;
            if (Interlocked.Exchange(ref _running, true))
                return _closed.Task;
        }
        _ = RunAsync();
        return _closed.Task;
    }

    private async Task RunAsync()
    {
        bool closes;
        for (bool first = true; TryTakeBatch(out closes); first = false)
        {
            // The first caller lends its thread for one batch only.
            if (!first)
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            try
            {
                MapReply[] replies = await ServeAsync().ConfigureAwait(false);
                int at = 0;
                foreach (Call call in _calls)
                {
                    call.SetResult(MapReply.Encode(replies.AsSpan(at, call.Requests)));
                    at += call.Requests;
                }
            }
            // A defect must reach the callers, and leave no half-changed table behind.
            catch (Exception e)
            {
                _table = null;
                _calls.ForEach(call => call.TrySetException(e));
            }
        }
        if (!closes)
            return;
        await _segment.ReleaseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _closed.SetResult();
    }

    private bool TryTakeBatch(out bool closes)
    {
        _calls.Clear();
        _requests.Clear();
        lock (_waiting)
        {
            for (
                int bytes = 0;
                bytes < BatchBytesMax && _waiting.TryDequeue(out Call? call);
                bytes += call.Frames.Length
            )
                _calls.Add(call);
            closes = _closing;
            _running = _calls.Count > 0 || closes;
            return _calls.Count > 0;
        }
    }

    private async ValueTask<MapReply[]> ServeAsync()
    {
        foreach (Call call in _calls)
        {
            for (ReadOnlyMemory<byte> frames = call.Frames; !frames.IsEmpty; call.Requests++)
                _requests.Add(MapRequest.Take(ref frames));
        }
        bool began = false;
        try
        {
            if (_requests.Exists(static request => request.Operation == MapOperation.DeletePartition))
                return await DeleteAsync().ConfigureAwait(false);
            if (_table is null || _segment.HasEnded)
            {
                _table = null;
                await _segment.CloseAsync().ConfigureAwait(false);
                await _segment.OpenAsync().ConfigureAwait(false);
                _table = await MapTable.OpenAsync(_segment, storage.Cache, TimeProvider.System).ConfigureAwait(false);
            }
            began = true;
            return await _table.ExecuteAsync(_requests).ConfigureAwait(false);
        }
        catch (MapFailure failure)
        {
            return await FailAsync(failure, began).ConfigureAwait(false);
        }
    }

    private async Task<MapReply[]> DeleteAsync()
    {
        _table = null;
        await _segment.FreeAsync().ConfigureAwait(false);
        await _segment.ReleaseAsync().ConfigureAwait(false);
        return Answer(
            static request => request.Operation == MapOperation.DeletePartition ? MapStatus.Ok : MapStatus.Deferred,
            "the map is being deleted"
        );
    }

    private async Task<MapReply[]> FailAsync(MapFailure failure, bool began)
    {
        _table = null;
        MapStatus status = failure.Status;
        if (
            status == MapStatus.Lost
            && _requests.Exists(static request => request.Flags.HasFlag(MapFlags.DiscardsLost))
        )
        {
            await _segment.FreeAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            status = MapStatus.Unavailable;
        }
        await _segment.CloseAsync().ConfigureAwait(false);
        bool interrupted = began && status is not (MapStatus.Lost or MapStatus.Incompatible);
        return Answer(_ => interrupted ? MapStatus.Interrupted : status, failure.Message);
    }

    private MapReply[] Answer(Func<MapRequest, MapStatus> statusOf, string reason) =>
        [.. _requests.Select(request => MapReply.Failure(request.Id, statusOf(request), reason))];

    // Its caller continues inline, which saves a thread switch: it only queues the replies and its next call.
    private sealed class Call(byte[] frames) : TaskCompletionSource<byte[]>
    {
        public byte[] Frames => frames;

        public int Requests { get; set; }
    }
}
