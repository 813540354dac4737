using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// How many neighbours are evicted by one call. Where a program lacks only a few pages, those that go early are most of
/// what it lacks: so runs get shorter while each is missed before the next has gone, and longer otherwise.
/// </summary>
internal sealed class EvictionRuns
{
    internal const int LengthMax = 16;

    // Of the cache.
    private const int LongestPart = 32;

    private readonly int _longest;
    private nint _last;
    private nuint _lastBytes;
    private bool _isMissed;

    internal EvictionRuns(int cachePages) => Length = _longest = Math.Clamp(cachePages / LongestPart, 1, LengthMax);

    /// <summary>Pages of the next run, at most.</summary>
    internal int Length { get; private set; }

    /// <summary>A run has gone.</summary>
    internal void Evicted(nint first, int count)
    {
        Length = Math.Clamp(Length + (_isMissed ? -1 : 1), 1, _longest);
        (_last, _lastBytes, _isMissed) = (first, (nuint)count << Layout.PageShift, false);
    }

    /// <summary>Somebody waits for a page that isn't mapped.</summary>
    internal void Missed(nint page) => _isMissed |= (nuint)(page - _last) < _lastBytes;
}
