using Rum.Core;
using Rum.SharedMap.Wire;

namespace Rum.Grains.Maps.Store;

/// <summary>Evicts the least used cache entries of a scanned table, from one sample of buckets at a time.</summary>
internal sealed class Evictor(TablePages pages, Compactor compactor, MapCounters counters)
{
    private const int SampleEntries = 128,
        BucketsPerRead = 8;

    // A step evicts at most one in so many entries of its sample.
    private const int SampledPerVictim = 8;

    // It frees up to this fraction of the segment ahead of need, so that most writes find free pages.
    private const int HeadroomDivisor = 64;

    private readonly BucketCursor _cursor = new(pages.Log);
    private readonly UseSketch _uses = new();

    public void NoteUse(Entry entry)
    {
        if (entry.IsEvictable)
            _uses.Touch(KeyHash.Of(entry.Key), pages.IsScanned ? pages.Totals.Entries : pages.Space.Pages);
    }

    /// <summary>Works toward freeing so many pages. False if no cache entry is left. Between batches.</summary>
    public async Task<bool> StepAsync(int missingPages, long nowMs)
    {
        long before = pages.Totals.EvictableBytes;
        if (before <= 0)
            return false;
        List<Bucket> sample = [];
        List<Candidate> candidates = [];
        foreach (Bucket[] buckets in _cursor.Round().Take(TablePages.StepPages).Chunk(BucketsPerRead))
        {
            Array.ForEach(buckets, pages.Use);
            await pages.LoadAsync(nowMs).ConfigureAwait(false);
            sample.AddRange(buckets);
            foreach (Bucket bucket in buckets)
                AddCandidates(bucket, candidates);
            if (candidates.Count >= SampleEntries)
                break;
        }
        long expiredBytes = before - pages.Totals.EvictableBytes;
        Evict(
            candidates,
            ((long)Math.Max(missingPages, pages.Space.Pages / HeadroomDivisor) * Layout.PageSize) - expiredBytes
        );
        await pages.CommitAsync().ConfigureAwait(false);
        await compactor.MergeStepAsync(BucketPage.Capacity, sample).ConfigureAwait(false);
        return true;
    }

    private void AddCandidates(Bucket bucket, List<Candidate> candidates)
    {
        BucketPage entries = bucket.Entries;
        for (int at = BucketPage.First; at < entries.End; at = entries.Next(at))
        {
            if (entries[at].IsEvictable)
                candidates.Add(new(bucket, at, _uses.ScoreOf(KeyHash.Of(entries[at].Key))));
        }
    }

    private void Evict(List<Candidate> candidates, long bytes)
    {
        candidates.Sort(static (one, other) => one.Score.CompareTo(other.Score));
        // Just above the median, because many entries may have the same score.
        if (candidates.Count > 0)
            _uses.Floor = candidates[candidates.Count / 2].Score * 1.01f;
        int count = 0;
        for (; bytes > 0 && count * SampledPerVictim < candidates.Count; count++)
            bytes -= candidates[count].Bucket.Entries[candidates[count].At].Footprint;
        // A removal shifts the entries after it.
        foreach (Candidate victim in candidates.Take(count).OrderByDescending(static victim => victim.At))
        {
            pages.Remove(victim.Bucket, victim.At);
            counters.CountEviction();
        }
    }

    private readonly record struct Candidate(Bucket Bucket, int At, float Score);
}
