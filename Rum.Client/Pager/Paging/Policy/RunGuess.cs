namespace Rum.Pager.Paging;

/// <summary>
/// How many adjacent pages usually fault right after a scattered one, as when objects are larger than a page or not
/// aligned. A page that was fetched ahead never faults, so some faults get fewer pages to keep the estimate current.
/// </summary>
/// <param name="step">1 for the next pages, -1 for the previous ones.</param>
internal sealed class RunGuess(int step)
{
    private const int PagesMax = 8,
        Certain = 4096,
        Weight = 32,
        SampleEvery = 16;

    // For each number of pages that came, the chance that the next fault is just beyond them.
    private readonly int[] _chances = new int[PagesMax + 1];
    private uint _faults;
    private int _pages;
    private long _expected = -1;

    /// <summary>Notes any fault on a remote page.</summary>
    internal void Faulted(long page)
    {
        if (_expected >= 0)
            _chances[_pages] += ((page == _expected ? Certain : 0) - _chances[_pages]) / Weight;
        _expected = -1;
    }

    /// <summary>How many pages to fetch for a scattered fault that begins a run of so many remote ones.</summary>
    internal int PagesFor(long page, int remote)
    {
        _pages = 1;
        while (_pages < Math.Min(remote, PagesMax) && _chances[_pages] > Certain / (_pages == 1 ? 6 : 2))
            _pages++;
        if (_pages > 1 && ++_faults % SampleEvery == 0)
            _pages = 1 + (int)(_faults / SampleEvery % (_pages - 1));
        _expected = _pages < remote ? page + _pages * step : -1;
        return _pages;
    }
}
