namespace Rum.Grains.Maps.Store;

/// <summary>
/// Frees the pages of a scanned table without losing an entry. Each step is a bounded batch of its own, so requests can
/// run in between, and returns false if it found nothing to do.
/// </summary>
internal sealed class Compactor(TablePages pages)
{
    private readonly BucketCursor _cursor = new(pages.Log);

    /// <summary>Removes entries that have expired.</summary>
    public async Task<bool> PurgeStepAsync(long nowMs)
    {
        Bucket[] buckets = [.. _cursor.Round().Where(bucket => bucket.ExpiresMs < nowMs).Take(TablePages.StepPages)];
        if (buckets.Length == 0)
            return false;
        Array.ForEach(buckets, pages.Use);
        await pages.LoadAsync(nowMs).ConfigureAwait(false);
        await pages.CommitAsync().ConfigureAwait(false);
        return true;
    }

    /// <summary>Merges pairs of buckets that together have at most so many bytes.</summary>
    public async Task<bool> MergeStepAsync(int bytesMax, IEnumerable<Bucket>? among = null)
    {
        IEnumerable<(Bucket, Bucket)> fitting =
            from bucket in among ?? _cursor.Round()
            where bucket.UsedBytes + pages.Log.BuddyOf(bucket)?.UsedBytes <= bytesMax
            let buddy = pages.Log.BuddyOf(bucket)!
            select bucket.Suffix < buddy.Suffix ? (bucket, buddy) : (buddy, bucket);
        (Bucket, Bucket)[] pairs = [.. fitting.Distinct().Take(TablePages.StepPages / 2)];
        foreach ((Bucket kept, Bucket removed) in pairs)
        {
            pages.Use(kept);
            pages.Use(removed);
        }
        await pages.LoadAsync(long.MinValue).ConfigureAwait(false);
        foreach ((Bucket kept, Bucket removed) in pairs)
            pages.Merge(kept, removed);
        if (pairs.Length > 0)
            await pages.CommitAsync().ConfigureAwait(false);
        return (pages.Log.IsBloated && await TryRewriteLogAsync(pages.Space.Pages).ConfigureAwait(false))
            || pairs.Length > 0;
    }

    /// <summary>Moves what is stored from the page <paramref name="end"/> on to lower pages.</summary>
    public async Task<bool> VacateStepAsync(int end)
    {
        if (
            pages.Log.Pages.Max() is > 0 and int last
            && last >= end
            && await TryRewriteLogAsync(last).ConfigureAwait(false)
        )
            return true;
        IEnumerable<Bucket> above = _cursor.Round().Where(bucket => bucket.Page >= end || bucket.ValuesEnd > end);
        foreach (Bucket[] buckets in above.Chunk(TablePages.StepPages / 4))
        {
            Array.ForEach(buckets, pages.Use);
            await pages.LoadAsync(long.MinValue).ConfigureAwait(false);
            List<(int, int)> copies = [];
            foreach (Bucket bucket in buckets)
                Vacate(bucket, end, copies);
            bool moved = Array.Exists(buckets, static bucket => bucket.IsDirty);
            await pages.CopyAsync(copies).ConfigureAwait(false);
            await pages.CommitAsync().ConfigureAwait(false);
            if (moved)
                return true;
        }
        return false;
    }

    private void Vacate(Bucket bucket, int end, List<(int From, int To)> copies)
    {
        if (TryLower(new PageRun(bucket.Page, 1), end) is { } page)
        {
            pages.Log.Move(bucket, page);
            bucket.IsNew = bucket.IsDirty = true;
        }
        bucket.ValuesEnd = 0;
        BucketPage entries = bucket.Entries;
        for (int at = BucketPage.First; at < entries.End; at = entries.Next(at))
        {
            Entry entry = entries[at];
            for (int piece = 0; piece < entry.Shape.Pieces && copies.Count < TablePages.StepPages; piece++)
            {
                PageRun run = entry.PieceAt(piece);
                if (TryLower(run, end) is not { } first)
                    continue;
                for (int i = 0; i < run.Count; i++)
                    copies.Add((run.First + i, first + i));
                entry.SetPiece(piece, first);
                bucket.IsDirty = true;
            }
            bucket.Cover(entry);
        }
    }

    // Pages only ever move down, so the steps come to an end.
    private int? TryLower(PageRun run, int end)
    {
        if (run.End <= end || pages.Space.Free.TryTake(new(run.Count, run.Count), run.First) is not [int first])
            return null;
        pages.Release(run);
        return first;
    }

    private async Task<bool> TryRewriteLogAsync(int end)
    {
        if (pages.Space.Free.TryTake(new(pages.Log.RewritePages, 1), end) is not { } taken)
            return false;
        foreach (int page in pages.Log.Pages.Skip(1))
            pages.Release(new PageRun(page, 1));
        pages.Log.Rewrite(taken);
        await pages.CommitAsync().ConfigureAwait(false);
        return true;
    }
}
