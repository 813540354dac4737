using Rum.Grains.Maps.Store;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps;

/// <summary>
/// Serves one partition: opens its table on demand, and commits the calls that arrived during one commit together in
/// the next. Steps of upkeep alternate with these batches. Any thread.
/// </summary>
internal sealed class MapPartition
{
    private const int CallsMax = 4096;
    private const int BatchBytesMax = 256 << 10;

    // A partition that no client uses opens its table after this time, so that its entries expire.
    private const long ReopenMs = 20_000;

    private readonly MapStorage _storage;
    private readonly PartitionSegment _segment;
    private readonly UpkeepTimer _upkeep;
    private readonly Queue<Call> _waiting = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _running,
        _closing;

    // Of the running batch.
    private readonly List<Call> _calls = [];
    private readonly List<MapRequest> _requests = [];
    private MapTable? _table;

    public MapPartition(MapStorage storage, PartitionId id, MapCounters counters)
    {
        (Id, Counters, _storage, _segment) = (id, counters, storage, new PartitionSegment(storage, id));
        _upkeep = new UpkeepTimer(Wake);
        _upkeep.Set(ReopenMs);
    }

    public PartitionId Id { get; }

    public MapCounters Counters { get; }

    /// <summary>Null unless its table is open.</summary>
    public PartitionSize? Size => _table?.Size;

    /// <summary>Whether it is known to have cache entries.</summary>
    public bool CanEvict => _table?.CanEvict == true;

    /// <inheritdoc cref="PartitionSegment.Number"/>
    public Core.SegmentId Segment => _segment.Number;

    /// <summary>Whether it has work ahead that no request will trigger, such as entries that expire.</summary>
    public bool HasUpkeep => _upkeep.IsSet;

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
            _closing = true;
        Wake();
        return _closed.Task;
    }

    // A repeated removal may have found its key before the map was deleted.
    private static MapReply AnswerWithoutSegment(MapRequest request, string reason) =>
        request.Stores || request.Flags.HasFlag(MapFlags.Repeated)
            ? MapReply.OutOfMemory(request.Id, reason, isLimit: false)
            : new MapReply(request.Id, MapStatus.Absent, 0, default);

    private void Wake()
    {
        lock (_waiting)
        {
            if (Interlocked.Exchange(ref _running, true))
                return;
        }
        _ = RunAsync();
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
                MapReply[] replies = _calls.Count == 0 ? [] : await ServeAsync().ConfigureAwait(false);
                int at = 0;
                foreach (Call call in _calls)
                {
                    call.SetResult(MapReply.Encode(replies.AsSpan(at, call.Requests)));
                    at += call.Requests;
                }
                if (!first && !closes && _upkeep.IsDue)
                    await UpkeepAsync().ConfigureAwait(false);
            }
            // A defect must reach the callers, and leave no half-changed table behind.
            catch (Exception e)
            {
                _table = null;
                _upkeep.Set(ReopenMs);
                _calls.ForEach(call => call.TrySetException(e));
            }
        }
        if (!closes)
            return;
        _upkeep.Dispose();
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
            bool hasWork = _calls.Count > 0 || (!closes && _upkeep.IsDue);
            _running = hasWork || closes;
            return hasWork;
        }
    }

    private async ValueTask<MapReply[]> ServeAsync()
    {
        foreach (Call call in _calls)
        {
            for (ReadOnlyMemory<byte> frames = call.Frames; !frames.IsEmpty; call.Requests++)
                _requests.Add(WithLimit(MapRequest.Take(ref frames)));
        }
        bool began = false;
        try
        {
            if (_requests.Exists(static request => request.Operation == MapOperation.DeletePartition))
                return await DeleteAsync().ConfigureAwait(false);
            if (_table is null || _segment.HasEnded)
            {
                bool creates = _requests.Exists(static request => request.CreatesPartition);
                if (await OpenAsync(creates).ConfigureAwait(false) is { } reason)
                    return [.. _requests.Select(request => AnswerWithoutSegment(request, reason))];
            }
            began = true;
            _upkeep.Advance(_table!.UpkeepIntervalMs);
            return await _table.ExecuteAsync(_requests).ConfigureAwait(false);
        }
        catch (MapFailure failure)
        {
            return await FailAsync(failure, began).ConfigureAwait(false);
        }
    }

    private MapRequest WithLimit(MapRequest request) =>
        request is { Stores: true, SizeLimit: 0 } && request.Flags.HasFlag(MapFlags.Evictable)
            ? request with
            {
                SizeLimit = _storage.CacheLimit,
            }
            : request;

    /// <inheritdoc cref="PartitionSegment.OpenAsync"/>
    private async Task<string?> OpenAsync(bool creates)
    {
        _table = null;
        _upkeep.Set(ReopenMs);
        await _segment.CloseAsync().ConfigureAwait(false);
        if (!await _storage.Clock.TrySetAsync().ConfigureAwait(false))
            throw new MapFailure(MapStatus.Unavailable, "its silo cannot compare clocks with others; see rum status");
        if (await _segment.OpenAsync(creates).ConfigureAwait(false) is { } reason)
            return reason;
        _table = await MapTable.OpenAsync(_segment, _storage.Cache, _storage.Clock, Counters).ConfigureAwait(false);
        return null;
    }

    private async Task UpkeepAsync()
    {
        try
        {
            if (_table is not null && _segment.HasEnded)
            {
                // A restore may have ended the session, and must find the segment closed.
                await DropTableAsync(MapStatus.Unavailable).ConfigureAwait(false);
            }
            else if (_table is null && await OpenAsync(creates: false).ConfigureAwait(false) is not null)
            {
                _upkeep.Set(UpkeepTimer.Never);
                await _segment.ReleaseAsync().ConfigureAwait(false);
            }
            else
            {
                long delayMs = await _table!.UpkeepStepAsync().ConfigureAwait(false);
                _upkeep.Set(delayMs == 0 ? 0 : Math.Max(delayMs, _table.UpkeepIntervalMs));
            }
        }
        catch (MapFailure failure)
        {
            await DropTableAsync(failure.Status).ConfigureAwait(false);
        }
    }

    private Task DropTableAsync(MapStatus cause)
    {
        _table = null;
        _upkeep.Set(cause is MapStatus.Unavailable or MapStatus.OutOfMemory ? ReopenMs : UpkeepTimer.Never);
        return _segment.CloseAsync();
    }

    private async Task<MapReply[]> DeleteAsync()
    {
        _table = null;
        _upkeep.Set(UpkeepTimer.Never);
        await _segment.FreeAsync().ConfigureAwait(false);
        await _segment.ReleaseAsync().ConfigureAwait(false);
        return Answer(
            static request => request.Operation == MapOperation.DeletePartition ? MapStatus.Ok : MapStatus.Deferred,
            "the map is being deleted"
        );
    }

    private async Task<MapReply[]> FailAsync(MapFailure failure, bool began)
    {
        MapStatus status = failure.Status;
        if (
            status == MapStatus.Lost
            && _requests.Exists(static request => request.Flags.HasFlag(MapFlags.DiscardsLost))
        )
        {
            await _segment.FreeAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            status = MapStatus.Unavailable;
        }
        await DropTableAsync(status).ConfigureAwait(false);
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
