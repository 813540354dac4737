using Rum.Core;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// Decides when a table evicts, compacts and shrinks: for a write that lacks pages, for another partition, and as
/// routine upkeep. Between batches.
/// </summary>
internal sealed class Reclaimer(TablePages pages, Compactor compactor, Evictor evictor)
{
    // The first page of the log, and the first bucket.
    private const int FixedPages = 2;

    // Upkeep leaves space in a merged bucket, so that the next write does not split it again.
    private const int MergedBytesMax = BucketPage.Capacity * 3 / 4;

    private IAsyncEnumerator<long>? _upkeep;

    /// <summary>The pages that the last write's size limit allowed.</summary>
    public int Limit { get; set; } = SegmentSpace.PagesMax;

    private int Needed => pages.Space.Free.Used + pages.Reserve;

    /// <summary>Takes a step toward ending a shortage. False if nothing more can be done.</summary>
    public async Task<bool> RelieveAsync(Shortage shortage, long nowMs)
    {
        int end = shortage.Capacity - shortage.Wanted,
            missing = pages.Space.Free.Used - end;
        // Enough pages are free, but not in long enough runs.
        if (missing <= 0 && await compactor.VacateStepAsync(end).ConfigureAwait(false))
            return true;
        // A value that can never fit must not empty the cache.
        bool canFit = end >= FixedPages + (pages.Totals.DurableBytes / Layout.PageSize);
        return canFit && await evictor.StepAsync(Math.Max(missing, 1), nowMs).ConfigureAwait(false);
    }

    /// <summary>Merges all buckets that fit together.</summary>
    public async Task PackAsync()
    {
        while (await compactor.MergeStepAsync(BucketPage.Capacity).ConfigureAwait(false)) { }
    }

    /// <summary>Removes all expired entries.</summary>
    public async Task PurgeAsync(long nowMs)
    {
        while (await compactor.PurgeStepAsync(nowMs).ConfigureAwait(false)) { }
    }

    /// <summary>Returns up to so many pages to the cluster, and evicts for that.</summary>
    public async Task ReleaseAsync(int count, long nowMs)
    {
        int end = Math.Max(pages.Space.Pages - count, SegmentSpace.PagesMin);
        while (Needed > end && await evictor.StepAsync(Needed - end, nowMs).ConfigureAwait(false)) { }
        await PackAsync().ConfigureAwait(false);
        end = Math.Max(end, Needed);
        while (await compactor.VacateStepAsync(end).ConfigureAwait(false)) { }
        await pages.Space.ShrinkAsync(end).ConfigureAwait(false);
    }

    /// <summary>
    /// Takes a step of upkeep. Returns the milliseconds until the next is due if no request comes: 0 within a round,
    /// and <see cref="long.MaxValue"/> for never.
    /// </summary>
    public async Task<long> UpkeepStepAsync(long nowMs)
    {
        while (_upkeep is null || !await _upkeep.MoveNextAsync().ConfigureAwait(false))
            _upkeep = UpkeepRound(nowMs);
        return _upkeep.Current;
    }

    private async IAsyncEnumerator<long> UpkeepRound(long nowMs)
    {
        await pages.ScanAsync().ConfigureAwait(false);
        while (await compactor.PurgeStepAsync(nowMs).ConfigureAwait(false))
            yield return 0;
        while (await compactor.MergeStepAsync(MergedBytesMax).ConfigureAwait(false))
            yield return 0;
        // Growth leaves up to a fifth free. What was needed since the last round will probably be needed again.
        int peak = pages.Space.TakePeak() + pages.Reserve;
        if (peak < pages.Space.Pages * 3 / 4 || (peak <= Limit && Limit < pages.Space.Pages))
        {
            int end = Math.Max(peak + (peak / 16), SegmentSpace.PagesMin);
            end = peak <= Limit ? Math.Min(end, Limit) : end;
            while (Needed <= end && await compactor.VacateStepAsync(end).ConfigureAwait(false))
                yield return 0;
            if (Needed <= end)
                await pages.Space.ShrinkAsync(end).ConfigureAwait(false);
        }
        long dueMs =
            peak != Needed ? nowMs : pages.Log.Buckets.Min(static bucket => bucket?.ExpiresMs ?? long.MaxValue);
        yield return dueMs == long.MaxValue ? dueMs : Math.Max(dueMs, nowMs) - nowMs + 1;
    }
}
