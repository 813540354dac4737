namespace Rum.Pager.Jobs;

/// <summary>
/// The pages that a process has given to MADV_COLD or MADV_PAGEOUT, until it has a page table in which to note that.
/// It keeps the latest ranges. One that was unmapped meanwhile only changes the order of evictions.
/// </summary>
internal sealed class ColdRanges
{
    private const int Max = 256;

    private readonly Queue<(long First, long End)> _ranges = [];

    internal void Add((long First, long End) range)
    {
        if (_ranges.Count == Max)
            _ranges.Dequeue();
        _ranges.Enqueue(range);
    }

    internal bool TryTake(out (long First, long End) range) => _ranges.TryDequeue(out range);
}
