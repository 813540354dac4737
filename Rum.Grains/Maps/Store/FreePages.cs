namespace Rum.Grains.Maps.Store;

/// <summary>
/// The unused pages of a segment, allocated by best fit. It is not stored, so that a crash can leak none: a new writer
/// derives it from the buckets.
/// </summary>
internal sealed class FreePages
{
    private readonly SortedSet<(int Count, int First)> _bySize = [];
    private readonly Dictionary<int, int> _endByFirst = [],
        _firstByEnd = [];

    /// <summary>All pages of a segment except the used ones.</summary>
    /// <exception cref="MapFailure">Those overlap, or exceed the segment.</exception>
    public FreePages(int pages, List<PageRun> used)
    {
        used.Add(new PageRun(pages, 0));
        used.Sort(static (one, other) => (one.First, other.Count).CompareTo((other.First, one.Count)));
        long end = 0;
        foreach (PageRun run in used)
        {
            if (run.First < end || run.First > pages)
                throw SplitLog.NotAMap();
            Add(new PageRun((int)end, run.First - (int)end));
            end = (long)run.First + run.Count;
        }
    }

    public bool TryTake(int count, out PageRun run)
    {
        (int size, int first) = _bySize.GetViewBetween((count, 0), (int.MaxValue, 0)).Min;
        run = new PageRun(first, count);
        if (size == 0)
            return false;
        Remove(first, first + size);
        Add(new PageRun(first + count, size - count));
        return true;
    }

    /// <summary>How many free pages there are just below a page.</summary>
    public int Before(int page) => page - _firstByEnd.GetValueOrDefault(page, page);

    public void Add(PageRun run)
    {
        if (run.Count == 0)
            return;
        (int first, int end) = (run.First, run.First + run.Count);
        if (_firstByEnd.TryGetValue(first, out int earlier))
        {
            Remove(earlier, first);
            first = earlier;
        }
        if (_endByFirst.TryGetValue(end, out int later))
        {
            Remove(end, later);
            end = later;
        }
        _bySize.Add((end - first, first));
        (_endByFirst[first], _firstByEnd[end]) = (end, first);
    }

    private void Remove(int first, int end)
    {
        _bySize.Remove((end - first, first));
        _endByFirst.Remove(first);
        _firstByEnd.Remove(end);
    }
}
