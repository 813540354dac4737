namespace Rum.Pager.Paging;

/// <summary>
/// Finds misses that are a constant number of pages apart, as down the column of a matrix: the distance that most of
/// the last ones had, so that others may come between them. What is fetched for a stride is mapped at once and its use
/// never seen; it counts as used when the first page beyond it misses. Pages are numbered by address.
/// </summary>
internal sealed class StrideDetector(int windowMax)
{
    private const int History = 8;

    // A page that was fetched in vain is paid for by three that were used, so that most are.
    private const int WasteCost = 3,
        CreditMax = 256;

    private readonly long[] _distances = new long[History];
    private int _oldest;
    private long _last;
    private long _expected = -1;
    private int _unconfirmed;
    private int _credit;

    /// <summary>Pages from one miss to the next; negative: downwards.</summary>
    internal long Stride { get; private set; }

    /// <summary>How many pages may be fetched ahead: as many as were earned, should all be in vain.</summary>
    internal int Window => Math.Min(_credit / WasteCost, windowMax);

    /// <summary>Notes a miss. True: it follows a stride, and <see cref="Fetched"/> is due.</summary>
    internal bool Follows(long page)
    {
        bool expected = page == _expected;
        long distance = expected ? Stride : page - _last;
        _last = page;
        _distances[_oldest] = distance;
        _oldest = (_oldest + 1) % History;
        if (!expected && (Math.Abs(distance) < 2 || _distances.AsSpan().Count(distance) <= History / 2))
            return false;
        _credit = Math.Clamp(_credit + (expected ? _unconfirmed + 1 : -_unconfirmed * WasteCost), 0, CreditMax);
        Stride = distance;
        return true;
    }

    /// <summary>
    /// So many pages were fetched; <paramref name="next"/> is the first of the stride that is absent.
    /// </summary>
    internal void Fetched(int count, long next) => (_unconfirmed, _expected) = (count, next);
}
