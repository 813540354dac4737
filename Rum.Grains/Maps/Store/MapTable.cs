using Rum.Core;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// Runs batches of requests on the hash table in one segment, usually with one commit for each batch. After an
/// exception it must be opened again. One task at a time.
/// </summary>
internal sealed class MapTable
{
    // For each set, so many buckets are checked for expired entries, which therefore cannot pile up.
    private const int SweptPerSet = 2;

    private readonly TablePages _pages;
    private readonly TimeProvider _time;
    private readonly BucketCursor _sweep;
    private readonly KeyRequests _keys;
    private readonly Reclaimer _reclaimer;
    private long _nowMs;
    private bool _isPacked;

    private MapTable(TablePages pages, TimeProvider time, MapCounters counters)
    {
        (_pages, _time, _sweep) = (pages, time, new BucketCursor(pages.Log));
        var compactor = new Compactor(pages);
        var evictor = new Evictor(pages, compactor, counters);
        (_keys, _reclaimer) = (new KeyRequests(pages, evictor, counters), new Reclaimer(pages, compactor, evictor));
    }

    /// <summary>Complete after the first write or upkeep. Any thread.</summary>
    public PartitionSize Size =>
        new(_pages.Totals.Entries, (long)_pages.Space.Pages * Layout.PageSize, _pages.Totals.DurableBytes);

    public bool CanEvict => _pages.Totals.EvictableBytes > 0;

    /// <summary>The least time between two rounds of upkeep, each of which looks at every bucket.</summary>
    public long UpkeepIntervalMs => 2000 + (_pages.Log.Buckets.Count / 16);

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public static async Task<MapTable> OpenAsync(
        IMapSegment segment,
        BucketCache cache,
        TimeProvider time,
        MapCounters counters
    )
    {
        if (segment.Pages > SegmentSpace.PagesMax)
            throw SplitLog.NotAMap();
        SplitLog log = await SplitLog.OpenAsync(segment).ConfigureAwait(false);
        return new(new TablePages(segment, log, cache, time), time, counters);
    }

    /// <summary>
    /// Applies concurrent requests. Writes that lack memory, and requests for the whole partition, come after the
    /// others. The replies hold once it has returned.
    /// </summary>
    public async ValueTask<MapReply[]> ExecuteAsync(List<MapRequest> requests)
    {
        if (requests.Exists(static request => request.Stores))
            await _pages.ScanAsync().ConfigureAwait(false);
        long began = _time.GetTimestamp();
        _keys.Begin(_nowMs = NowMs);
        _isPacked = false;
        foreach (MapRequest request in requests)
            UseBuckets(request);
        await _pages.LoadAsync(_nowMs).ConfigureAwait(false);
        var replies = new MapReply[requests.Count];
        for (int i = 0; i < replies.Length; i++)
        {
            if (!requests[i].NamesPartition)
                replies[i] = await _keys.ApplyAsync(requests[i], lastResort: false).ConfigureAwait(false);
        }
        await _pages.CommitAsync().ConfigureAwait(false);
        for (int i = 0; i < replies.Length; i++)
        {
            if (requests[i].NamesPartition)
                replies[i] = await ApplyToPartitionAsync(requests[i]).ConfigureAwait(false);
            else if (replies[i].Status == MapStatus.OutOfMemory)
                replies[i] = await ReclaimForAsync(requests[i], began).ConfigureAwait(false);
        }
        return replies;
    }

    /// <inheritdoc cref="Reclaimer.UpkeepStepAsync"/>
    public Task<long> UpkeepStepAsync() => _reclaimer.UpkeepStepAsync(NowMs);

    private void UseBuckets(in MapRequest request)
    {
        if (!request.NamesPartition)
            _pages.Use(_keys.BucketOf(request));
        if (!request.Stores)
            return;
        _reclaimer.Limit = SegmentSpace.ShareOf(request.SizeLimit);
        for (int i = 0; i < SweptPerSet; i++)
        {
            if (_sweep.Next() is { } bucket && bucket.ExpiresMs < _nowMs)
                _pages.Use(bucket);
        }
    }

    private async Task<MapReply> ApplyToPartitionAsync(MapRequest request)
    {
        if (request.Operation == MapOperation.ListKeys)
            return await KeyScan.RunAsync(_pages, request, _nowMs).ConfigureAwait(false);
        await _pages.ScanAsync().ConfigureAwait(false);
        await _reclaimer.PurgeAsync(_nowMs).ConfigureAwait(false);
        if (request.Operation == MapOperation.Release)
            await _reclaimer.ReleaseAsync((int)Layout.PagesFor(request.Version), _nowMs).ConfigureAwait(false);
        return new MapReply(request.Id, MapStatus.Ok, 0, Size.Encode());
    }

    private async Task<MapReply> ReclaimForAsync(MapRequest write, long began)
    {
        // A cache must not go on serving the old value, and the new one can use its pages.
        if (write.Flags.HasFlag(MapFlags.Evictable))
            await ApplyAloneAsync(new MapRequest(MapOperation.Remove, write.Key)).ConfigureAwait(false);
        do
        {
            if (await ApplyAloneAsync(write).ConfigureAwait(false) is { Status: not MapStatus.OutOfMemory } reply)
                return reply;
        } while (
            await _reclaimer.RelieveAsync(_keys.Shortage, _nowMs).ConfigureAwait(false)
            || await TryPackAsync().ConfigureAwait(false)
        );
        _pages.Space.ForgetRefusalBefore(began);
        return await ApplyAloneAsync(write, lastResort: true).ConfigureAwait(false);
    }

    // Once for each batch: it looks at every bucket, and may undo the splits that an attempt to write has made.
    private async Task<bool> TryPackAsync()
    {
        if (Interlocked.Exchange(ref _isPacked, true))
            return false;
        await _reclaimer.PurgeAsync(_nowMs).ConfigureAwait(false);
        await _reclaimer.PackAsync().ConfigureAwait(false);
        return true;
    }

    private async ValueTask<MapReply> ApplyAloneAsync(MapRequest request, bool lastResort = false)
    {
        _pages.Use(_keys.BucketOf(request));
        await _pages.LoadAsync(_nowMs).ConfigureAwait(false);
        MapReply reply = await _keys.ApplyAsync(request, lastResort).ConfigureAwait(false);
        await _pages.CommitAsync().ConfigureAwait(false);
        return reply;
    }
}
