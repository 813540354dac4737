using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// The pages of a hash table, changed in batches. A commit writes in three steps: pages that nothing refers to yet, the
/// log page that commits splits, and then the buckets. So a crash leaves each key old or new, and the table valid.
/// After any exception it must be opened again. One task at a time.
/// </summary>
internal sealed class TablePages(IMapSegment segment, SplitLog log, BucketCache cache)
{
    /// <summary>64 GiB.</summary>
    public const int PagesMax = 1 << 24;

    private const int ScanBuckets = 256;

    private readonly List<Bucket> _used = [];
    private readonly List<PageTransfer> _first = [],
        _last = [];

    // Stored buckets refer to these until the commit.
    private readonly List<PageRun> _released = [];
    private FreePages? _free;

    public SplitLog Log => log;

    /// <summary>Why the last allocation failed.</summary>
    public string Refusal { get; private set; } = "";

    /// <summary>Adds a bucket to the batch. <see cref="LoadAsync"/> must follow.</summary>
    public void Use(Bucket bucket)
    {
        if (bucket.Image is not null)
            return;
        _used.Add(bucket);
        if ((bucket.Image = bucket.Cached) is null)
            _first.Add(new(bucket.Page, bucket.Image = new byte[Layout.PageSize], Writes: false));
    }

    /// <summary>Reads the batch's buckets, and removes expired entries: no slower clock may see them again.</summary>
    /// <returns>Whether any had expired.</returns>
    public async ValueTask<bool> LoadAsync(long nowMs)
    {
        await FetchAsync(caches: true).ConfigureAwait(false);
        foreach (Bucket bucket in _used)
        {
            if (bucket.ExpiresMs <= nowMs)
                Purge(bucket, nowMs);
        }
        return _released.Count > 0;
    }

    /// <summary>Finds free pages and expiry times, once. Between batches, before the first allocation.</summary>
    public async ValueTask ScanAsync()
    {
        if (_free is not null)
            return;
        List<PageRun> used = [.. log.Pages.Select(static page => new PageRun(page, 1))];
        foreach (Bucket[] buckets in log.Buckets.Chunk(ScanBuckets))
        {
            Array.ForEach(buckets, Use);
            await FetchAsync(caches: false).ConfigureAwait(false);
            foreach (Bucket bucket in buckets)
            {
                used.Add(new PageRun(bucket.Page, 1));
                BucketPage entries = bucket.Entries;
                for (int at = BucketPage.First; at < entries.End; at = entries.Next(at))
                {
                    if (!entries[at].IsInline)
                        used.Add(entries[at].Run);
                }
            }
            EndBatch();
        }
        _free = new FreePages(segment.Pages, used);
    }

    /// <summary>Takes free pages, and grows the segment for them. Null: see <see cref="Refusal"/>.</summary>
    public async ValueTask<PageRun?> AllocateAsync(int count)
    {
        if (_free!.TryTake(count, out PageRun run))
            return run;
        int before = segment.Pages,
            needed = before + count - _free.Before(before);
        if (needed > PagesMax)
        {
            Refusal = $"a partition is limited to {ByteText.Format((long)PagesMax * Layout.PageSize)}. Use more maps";
            return null;
        }
        int wanted = Math.Clamp(before + Math.Min(before / 4, Layout.PagesPerExtent), needed, PagesMax);
        string? refusal = await segment.TryGrowAsync(wanted).ConfigureAwait(false);
        if (refusal is not null && wanted > needed)
            refusal = await segment.TryGrowAsync(needed).ConfigureAwait(false);
        Refusal = refusal ?? "";
        _free.Add(new PageRun(before, segment.Pages - before));
        return _free.TryTake(count, out run) ? run : null;
    }

    /// <summary>Splits a bucket of the batch. False: see <see cref="Refusal"/>.</summary>
    public async ValueTask<bool> TrySplitAsync(Bucket bucket)
    {
        if (bucket.Depth == KeyHash.BucketBits)
        {
            Refusal = "too many of its keys have the same hash. Use other keys";
            return false;
        }
        if (log.IsFull && await AllocateAsync(1).ConfigureAwait(false) is { } logPage)
            log.AddPage(logPage.First);
        if (log.IsFull || await AllocateAsync(1).ConfigureAwait(false) is not { } page)
            return false;
        Bucket added = log.Split(bucket, page.First);
        (added.Image, added.ExpiresMs, added.IsNew) = (new byte[Layout.PageSize], bucket.ExpiresMs, true);
        added.IsDirty = bucket.IsDirty = true;
        MoveForeign(bucket, added.Image);
        new BucketPage(added.Image).Depth = added.Depth;
        _used.Add(added);
        cache.Add(added);
        return true;
    }

    public void Remove(Bucket bucket, int at)
    {
        _released.Add(bucket.Entries[at].Run);
        bucket.Entries.Remove(at);
        bucket.IsDirty = true;
    }

    /// <summary>Writes a value with the commit, or reads it then: it may have been set in this batch.</summary>
    public void Transfer(PageRun run, Memory<byte> value, bool writes)
    {
        if (run.First < 0 || run.First > segment.Pages - run.Count)
            throw SplitLog.NotAMap();
        for (int i = 0; i < run.Count; i++)
        {
            Memory<byte> part = value[(i * Layout.PageSize)..];
            (writes ? _first : _last).Add(new(run.First + i, part[..Math.Min(part.Length, Layout.PageSize)], writes));
        }
    }

    /// <summary>Ends the batch. When it returns, no other writer had the segment before the batch began.</summary>
    public async ValueTask CommitAsync()
    {
        foreach (Bucket bucket in _used)
        {
            if (bucket.IsDirty)
                (bucket.IsNew ? _first : _last).Add(new(bucket.Page, bucket.Image, Writes: true));
        }
        if (log.IsDirty)
            _first.AddRange(log.AddedPages);
        await FlushAsync(_first).ConfigureAwait(false);
        if (log.IsDirty)
            await segment.TransferAsync([log.Commit]).ConfigureAwait(false);
        log.MarkCommitted();
        await FlushAsync(_last).ConfigureAwait(false);
        // Without a lease, only an accepted write shows that what was read was current.
        if (!segment.IsLeased)
            await segment.TransferAsync([log.Commit]).ConfigureAwait(false);
        foreach (PageRun run in _released)
            _free?.Add(run);
        EndBatch();
    }

    private static void MoveForeign(Bucket bucket, byte[] to)
    {
        BucketPage entries = bucket.Entries;
        for (int at = BucketPage.First; at < entries.End; )
        {
            if (bucket.Owns(KeyHash.Of(entries[at].Key)))
                at = entries.Next(at);
            else
                entries.MoveTo(to, at);
        }
        entries.Depth = bucket.Depth;
    }

    private async ValueTask FetchAsync(bool caches)
    {
        if (_first.Count == 0)
            return;
        await FlushAsync(_first).ConfigureAwait(false);
        foreach (Bucket bucket in _used)
        {
            if (bucket.Image == bucket.Cached)
                continue;
            if (!bucket.Entries.IsValid)
                throw SplitLog.NotAMap();
            // A writer crashed between a split and this page's write. The new bucket has the moved entries.
            if (bucket.Entries.Depth != bucket.Depth)
                MoveForeign(bucket, new byte[Layout.PageSize]);
            Purge(bucket, long.MinValue);
            if (caches)
                cache.Add(bucket);
        }
    }

    private void Purge(Bucket bucket, long nowMs)
    {
        BucketPage entries = bucket.Entries;
        bucket.ExpiresMs = long.MaxValue;
        for (int at = BucketPage.First; at < entries.End; )
        {
            if (entries[at].ExpiresMs < nowMs)
            {
                Remove(bucket, at);
                continue;
            }
            bucket.ExpiresMs = Math.Min(bucket.ExpiresMs, entries[at].ExpiresMs);
            at = entries.Next(at);
        }
    }

    private async ValueTask FlushAsync(List<PageTransfer> transfers)
    {
        if (transfers.Count > 0)
            await segment.TransferAsync(transfers).ConfigureAwait(false);
        transfers.Clear();
    }

    private void EndBatch()
    {
        foreach (Bucket bucket in _used)
            (bucket.Image, bucket.IsDirty, bucket.IsNew) = (null, false, false);
        _used.Clear();
        _released.Clear();
    }
}
