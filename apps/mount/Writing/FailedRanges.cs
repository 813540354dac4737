namespace Rum.Mount;

/// <summary>
/// The bytes of a file whose newest contents were lost. They must not be read until they are replaced.
/// </summary>
internal sealed class FailedRanges
{
    // Beyond that, all become one, which only makes more bytes unreadable.
    private const int RangesMax = 4096;

    // Invariant: they are in ascending order, and no two touch.
    private readonly List<(long Start, long End)> _ranges = [];

    public bool IsEmpty => _ranges.Count == 0;

    public bool Overlaps(long start, long end)
    {
        int at = FirstEndingAfter(start);
        return start < end && at < _ranges.Count && _ranges[at].Start < end;
    }

    public void Add(long start, long end)
    {
        int first = FirstEndingAfter(start - 1),
            last = first;
        while (last < _ranges.Count && _ranges[last].Start <= end)
            last++;
        if (_ranges.Count >= RangesMax)
            (first, last) = (0, _ranges.Count);
        if (first < last)
            (start, end) = (Math.Min(start, _ranges[first].Start), Math.Max(end, _ranges[last - 1].End));
        _ranges.RemoveRange(first, last - first);
        _ranges.Insert(first, (start, end));
    }

    public void Remove(long start, long end)
    {
        for (int at = FirstEndingAfter(start); start < end && at < _ranges.Count && _ranges[at].Start < end; )
        {
            (long from, long to) = _ranges[at];
            _ranges.RemoveAt(at);
            if (from < start)
                _ranges.Insert(at++, (from, start));
            if (to > end)
                _ranges.Insert(at++, (end, to));
        }
    }

    private int FirstEndingAfter(long offset)
    {
        int at = 0;
        while (at < _ranges.Count && _ranges[at].End <= offset)
            at++;
        return at;
    }
}
