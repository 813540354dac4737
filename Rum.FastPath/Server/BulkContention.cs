namespace Rum.FastPath.Server;

/// <summary>
/// Tells when a page thread should not spin: it sends long runs of pages, and other threads take its CPU when it
/// yields. The kernel wakes threads on idle CPUs, so a spinner crowds them onto the others, while a wake-up adds little
/// to the time of a long run.
/// </summary>
internal sealed class BulkContention
{
    /// <summary>It spins only so long then, for the rest of a burst.</summary>
    internal const long SpinNs = 10_000;

    // A yield that took so long let another thread do some work, and counts for so long.
    private const long TakenNs = 15_000,
        RememberedNs = 8_000_000;

    // Traffic is bulk from this average of pages in one poll. Each poll has this part in the average.
    private const int BulkPages = 8,
        PagesMax = 64,
        Weight = 8;

    private long _pagesRead;
    private float _average;
    private long _contendedUntilNs;

    internal bool IsOn(long nowNs) => nowNs < _contendedUntilNs && _average >= BulkPages;

    /// <summary>Called after each poll that had work, with the number of pages read so far.</summary>
    internal void Polled(long pagesRead)
    {
        if (pagesRead != _pagesRead)
            _average += (Math.Min(pagesRead - _pagesRead, PagesMax) - _average) / Weight;
        _pagesRead = pagesRead;
    }

    internal void Yielded(long tookNs, long nowNs)
    {
        if (tookNs > TakenNs)
            _contendedUntilNs = nowNs + RememberedNs;
    }
}
