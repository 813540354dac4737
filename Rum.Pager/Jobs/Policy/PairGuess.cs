namespace Rum.Pager.Jobs;

/// <summary>
/// Whether single faults are often followed by one on an adjacent page, as when objects of 4 KiB are not aligned. A
/// page that was fetched ahead never faults, so some faults go without it to keep the estimate current.
/// </summary>
/// <param name="step">1 for the next page, -1 for the previous one.</param>
internal sealed class PairGuess(int step)
{
    private const int Certain = 4096,
        Weight = 32,
        SampleEvery = 16;

    private int _likelihood;
    private int _singles;
    private long _expected = -1;

    /// <summary>Notes any fault on a remote page.</summary>
    internal void Faulted(long page)
    {
        if (_expected >= 0)
            _likelihood += ((page == _expected ? Certain : 0) - _likelihood) / Weight;
        _expected = -1;
    }

    /// <summary>How many pages to fetch for a fault that belongs to no scan, and whose neighbor is remote.</summary>
    internal int PagesFor(long page)
    {
        if (_likelihood > Certain / 6 && ++_singles % SampleEvery != 0)
            return 2;
        _expected = page + step;
        return 1;
    }
}
