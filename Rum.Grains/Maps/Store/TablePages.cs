using Rum.Core;
using Rum.FastPath.Client;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// The pages of a hash table, changed in batches. A commit writes in three steps: pages that nothing refers to yet, the
/// log pages that commit them, and then the other buckets. So a crash leaves each key old or new, and the table valid.
/// After any exception it must be opened again. One task at a time.
/// </summary>
internal sealed class TablePages(IMapSegment segment, SplitLog log, BucketCache cache, TimeProvider time)
{
    /// <summary>Work on a whole table proceeds in batches of so many buckets or pages.</summary>
    public const int StepPages = 256;

    private readonly List<Bucket> _used = [];
    private readonly List<PageTransfer> _first = [],
        _commits = [],
        _last = [];

    // Stored buckets refer to these until the commit.
    private readonly List<PageRun> _released = [];

    public SplitLog Log => log;

    /// <summary>Whether <see cref="Space"/>, <see cref="Totals"/> and the buckets' bounds are known.</summary>
    public bool IsScanned { get; private set; }

    public SegmentSpace Space { get; } = new(segment, time);

    public TableTotals Totals { get; } = new();

    /// <summary>The pages that new entries must leave free.</summary>
    public int Reserve => Math.Max(Totals.OverwritePages, log.IsBloated ? log.RewritePages : 0);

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
    public async ValueTask LoadAsync(long nowMs)
    {
        await FetchAsync(caches: true).ConfigureAwait(false);
        foreach (Bucket bucket in _used)
        {
            if (bucket.ExpiresMs <= nowMs)
                Purge(bucket, nowMs);
        }
    }

    /// <summary>Reads all buckets, once. Between batches, before the first allocation.</summary>
    public async ValueTask ScanAsync()
    {
        if (IsScanned)
            return;
        foreach (int page in log.Pages)
            Space.Free.Claim(new PageRun(page, 1));
        foreach (Bucket[] buckets in log.Buckets.OfType<Bucket>().Chunk(StepPages))
        {
            Array.ForEach(buckets, Use);
            await FetchAsync(caches: false).ConfigureAwait(false);
            Array.ForEach(buckets, Claim);
            EndBatch();
        }
        IsScanned = true;
    }

    /// <summary>Splits a bucket of the batch into a page that was allocated for it.</summary>
    public void Split(Bucket bucket, int page)
    {
        Bucket added = log.Split(bucket, page);
        (added.Image, added.ExpiresMs, added.ValuesEnd) = (
            new byte[Layout.PageSize],
            bucket.ExpiresMs,
            bucket.ValuesEnd
        );
        added.IsNew = added.IsDirty = bucket.IsDirty = true;
        MoveForeign(bucket, added.Image);
        new BucketPage(added.Image).Depth = added.Depth;
        _used.Add(added);
        cache.Add(added);
    }

    /// <summary>
    /// Merges two buckets, in a batch that stores no values. Until the log is written, the merged page's depth differs
    /// from the log's, so that a new writer would ignore the added entries.
    /// </summary>
    public void Merge(Bucket kept, Bucket removed)
    {
        Release(new PageRun(removed.Page, 1));
        log.Merge(kept, removed);
        for (BucketPage entries = removed.Entries; entries.End > BucketPage.First; )
        {
            kept.Cover(entries[BucketPage.First]);
            entries.MoveTo(kept.Image!, BucketPage.First);
        }
        new BucketPage(kept.Image!).Depth = kept.Depth;
        (kept.IsNew, kept.IsDirty, removed.IsDirty, removed.Cached) = (true, true, false, null);
    }

    public void Remove(Bucket bucket, int at)
    {
        Entry entry = bucket.Entries[at];
        if (IsScanned)
        {
            Totals.Count(entry, -1);
            for (int piece = entry.Shape.Pieces - 1; piece >= 0; piece--)
                Release(entry.PieceAt(piece));
        }
        bucket.Entries.Remove(at);
        bucket.IsDirty = true;
    }

    /// <summary>Frees pages after the commit.</summary>
    public void Release(PageRun run) => _released.Add(run);

    /// <summary>Writes a value with the commit, or reads it then: it may have been set in this batch.</summary>
    public void Transfer(Entry entry, Memory<byte> value, bool writes)
    {
        for (int piece = 0, pieces = entry.Shape.Pieces; piece < pieces; piece++)
        {
            PageRun run = entry.PieceAt(piece);
            if (run.First < 0 || run.First > segment.Pages - run.Count)
                throw SplitLog.NotAMap();
            for (int page = run.First; page < run.End; page++)
            {
                int bytes = Math.Min(value.Length, Layout.PageSize);
                (writes ? _first : _last).Add(new(page, value[..bytes], writes));
                value = value[bytes..];
            }
        }
    }

    /// <summary>Reads pages now, and writes them to newly allocated ones with the commit.</summary>
    public async Task CopyAsync(List<(int From, int To)> pages)
    {
        List<PageTransfer> reads = pages.ConvertAll(static page => new PageTransfer(
            page.From,
            new byte[Layout.PageSize],
            Writes: false
        ));
        _first.AddRange(reads.Zip(pages, static (read, page) => new PageTransfer(page.To, read.Data, Writes: true)));
        await FlushAsync(reads).ConfigureAwait(false);
    }

    /// <summary>Ends the batch. When it returns, no other writer had the segment before the batch began.</summary>
    public async ValueTask CommitAsync()
    {
        foreach (Bucket bucket in _used)
        {
            if (bucket.IsDirty)
                (bucket.IsNew ? _first : _last).Add(new(bucket.Page, bucket.Image, Writes: true));
        }
        log.TakeWrites(_first, _commits);
        await FlushAsync(_first).ConfigureAwait(false);
        await FlushAsync(_commits).ConfigureAwait(false);
        await FlushAsync(_last).ConfigureAwait(false);
        // Without a lease, only an accepted write shows that what was read was current.
        if (!segment.IsLeased)
            await segment.TransferAsync([log.WriteOf(log.Pages.Count - 1)]).ConfigureAwait(false);
        foreach (PageRun run in _released)
            Space.Free.Add(run);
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

    private void Claim(Bucket bucket)
    {
        Space.Free.Claim(new PageRun(bucket.Page, 1));
        BucketPage entries = bucket.Entries;
        for (int at = BucketPage.First; at < entries.End; at = entries.Next(at))
        {
            Totals.Count(entries[at], 1);
            for (int piece = entries[at].Shape.Pieces - 1; piece >= 0; piece--)
                Space.Free.Claim(entries[at].PieceAt(piece));
        }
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
            // A writer crashed in a split or a merge. The other bucket has the current entries.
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
            bucket.Cover(entries[at]);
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
        {
            bucket.UsedBytes = BucketPage.Capacity - bucket.Entries.Free;
            (bucket.Image, bucket.IsDirty, bucket.IsNew) = (null, false, false);
        }
        _used.Clear();
        _released.Clear();
    }
}
