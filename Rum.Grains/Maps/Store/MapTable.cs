using System.Runtime.InteropServices;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// Runs batches of requests on the hash table in one segment, with one commit for each batch. After an exception it
/// must be opened again. One task at a time.
/// </summary>
internal sealed class MapTable
{
    // Silos of 0.2.0 set no limit on their gets. A batch defers those once it returns so many bytes of large values.
    private const int ReplyBytesMax = 4 << 20;

    // For each set, so many buckets are checked for expired entries, which therefore cannot pile up.
    private const int SweptPerSet = 2,
        SweptPerCommit = 256;

    private readonly TablePages _pages;
    private readonly TimeProvider _time;
    private int _sweepAt,
        _replyBytes;
    private long _nowMs;

    private MapTable(TablePages pages, TimeProvider time) => (_pages, _time) = (pages, time);

    public static async Task<MapTable> OpenAsync(IMapSegment segment, BucketCache cache, TimeProvider time) =>
        segment.Pages <= TablePages.PagesMax
            ? new(new TablePages(segment, await SplitLog.OpenAsync(segment).ConfigureAwait(false), cache), time)
            : throw SplitLog.NotAMap();

    /// <summary>Applies requests in order. The replies hold once it has returned.</summary>
    public async ValueTask<MapReply[]> ExecuteAsync(List<MapRequest> requests)
    {
        int sets = 0;
        foreach (MapRequest request in requests)
            sets += request.Operation == MapOperation.Set ? 1 : 0;
        if (sets > 0)
            await _pages.ScanAsync().ConfigureAwait(false);
        (_nowMs, _replyBytes) = (_time.GetUtcNow().ToUnixTimeMilliseconds(), 0);
        foreach (MapRequest request in requests)
            _pages.Use(BucketOf(request));
        Sweep(sets * SweptPerSet);
        bool expired = await _pages.LoadAsync(_nowMs).ConfigureAwait(false);
        var replies = new MapReply[requests.Count];
        for (int i = 0; i < replies.Length; i++)
            replies[i] = TryAnswer(requests[i]) ?? await SetAsync(requests[i]).ConfigureAwait(false);
        await _pages.CommitAsync().ConfigureAwait(false);
        if (Array.Exists(replies, static reply => reply.Status == MapStatus.OutOfMemory))
            await DeferIfAnyExpiredAsync(replies, expired).ConfigureAwait(false);
        return replies;
    }

    private Bucket BucketOf(in MapRequest request) => _pages.Log.Find(KeyHash.Of(request.Key.Span));

    // Adds those of the next buckets to the batch that have expired entries; true if there are any.
    private bool Sweep(int count)
    {
        bool found = false;
        for (IReadOnlyList<Bucket> buckets = _pages.Log.Buckets; count > 0; count--)
        {
            Bucket bucket = buckets[_sweepAt = (_sweepAt + 1) % buckets.Count];
            if (bucket.ExpiresMs >= _nowMs)
                continue;
            _pages.Use(bucket);
            found = true;
        }
        return found;
    }

    // The pages of expired entries are free only after a commit, so a refused set may fit when it comes again.
    private async Task DeferIfAnyExpiredAsync(MapReply[] replies, bool found)
    {
        for (int left = _pages.Log.Buckets.Count; left > 0; left -= SweptPerCommit)
        {
            if (!Sweep(Math.Min(left, SweptPerCommit)))
                continue;
            found |= await _pages.LoadAsync(_nowMs).ConfigureAwait(false);
            await _pages.CommitAsync().ConfigureAwait(false);
        }
        for (int i = 0; found && i < replies.Length; i++)
        {
            if (replies[i].Status == MapStatus.OutOfMemory)
                replies[i] = replies[i] with { Status = MapStatus.Deferred };
        }
    }

    // Null: it is a set that applies.
    private MapReply? TryAnswer(in MapRequest request)
    {
        Bucket bucket = BucketOf(request);
        int at = bucket.Entries.Find(request.Key.Span);
        if (!request.Writes)
            return at == 0 ? new MapReply(request.Id, MapStatus.Absent, 0, default) : Get(request, bucket, at);
        long version = at == 0 ? 0 : bucket.Entries[at].Version;
        if (Judge(request, version) is { } status)
            return new MapReply(request.Id, status, version, default);
        if (request.Operation == MapOperation.Set)
            return null;
        if (at != 0)
            _pages.Remove(bucket, at);
        return new MapReply(request.Id, at == 0 ? MapStatus.Absent : MapStatus.Ok, 0, default);
    }

    // The outcome of a write that does not apply. A version never returns, but absence does, so only a write that
    // expects a version can be repeated.
    private static MapStatus? Judge(in MapRequest write, long version)
    {
        bool conditional = write.Flags.HasFlag(MapFlags.Conditional);
        if (write.Operation == MapOperation.Set && version == write.Version)
            return MapStatus.Ok;
        if (write.Flags.HasFlag(MapFlags.Repeated))
            return conditional && version != 0 && version == write.Expected ? null : MapStatus.Unknown;
        return conditional && version != write.Expected ? MapStatus.Conflict : null;
    }

    private MapReply Get(in MapRequest request, Bucket bucket, int at)
    {
        Entry entry = bucket.Entries[at];
        byte[] value = [];
        if (request.Operation == MapOperation.Get && entry.IsInline)
        {
            value = entry.InlineValue.ToArray();
        }
        else if (request.Operation == MapOperation.Get)
        {
            if (request.ValueBytesMax > 0 && entry.ValueLength > request.ValueBytesMax)
                return MapReply.Oversized(request.Id, entry.ValueLength);
            if (request.ValueBytesMax == 0 && _replyBytes >= ReplyBytesMax)
                return MapReply.Failure(request.Id, MapStatus.Deferred, "too many large values are being read");
            _replyBytes += entry.ValueLength;
            _pages.Transfer(entry.Run, value = new byte[entry.ValueLength], writes: false);
        }
        bucket.IsDirty |= entry.TrySlide(_nowMs);
        return new MapReply(request.Id, MapStatus.Ok, entry.Version, value);
    }

    private async ValueTask<MapReply> SetAsync(MapRequest set)
    {
        (int bytes, int pages) = Entry.SizeOf(set);
        Bucket bucket;
        while (!Fits(bucket = BucketOf(set), set, bytes))
        {
            if (!await _pages.TrySplitAsync(bucket).ConfigureAwait(false))
                return MapReply.Failure(set.Id, MapStatus.OutOfMemory, _pages.Refusal);
        }
        if ((pages == 0 ? default(PageRun) : await _pages.AllocateAsync(pages).ConfigureAwait(false)) is not { } run)
            return MapReply.Failure(set.Id, MapStatus.OutOfMemory, _pages.Refusal);
        _pages.Transfer(run, MemoryMarshal.AsMemory(set.Value), writes: true);
        if (bucket.Entries.Find(set.Key.Span) is > 0 and int old)
            _pages.Remove(bucket, old);
        Entry entry = bucket.Entries.Append(bytes);
        entry.Write(set, run, _nowMs);
        (bucket.IsDirty, bucket.ExpiresMs) = (true, Math.Min(bucket.ExpiresMs, entry.ExpiresMs));
        return new MapReply(set.Id, MapStatus.Ok, set.Version, default);
    }

    private static bool Fits(Bucket bucket, in MapRequest set, int bytes)
    {
        BucketPage entries = bucket.Entries;
        return bytes <= entries.Free
            || (entries.Find(set.Key.Span) is > 0 and int old && bytes <= entries.Free + entries[old].Bytes);
    }
}
