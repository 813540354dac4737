using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// The free pages of a directory's segment. The lowest gap that fits goes first, so that the segment stays small.
/// </summary>
internal sealed class RunSpace
{
    private const long UnitPages = 1L << DirectoryFormat.UnitOrder;

    // Invariant: no two gaps touch, and each is also in the set for the largest order that it can give.
    private readonly SortedSet<(long Start, long End)> _gaps = [];
    private readonly SortedSet<(long Start, long End)>[] _byOrder;

    /// <summary>2^<paramref name="order"/> pages, all free.</summary>
    public RunSpace(int order)
    {
        _byOrder = new SortedSet<(long, long)>[order + 1];
        for (int i = 0; i <= order; i++)
            _byOrder[i] = [];
        Add(0, 1L << order);
    }

    /// <summary>Pages that are taken.</summary>
    public long Taken { get; private set; }

    /// <summary>Takes 2^<paramref name="order"/> pages; false: there are none side by side.</summary>
    public bool TryTake(int order, out long first)
    {
        first = long.MaxValue;
        for (int i = order; i < _byOrder.Length; i++)
            if (_byOrder[i].Count > 0)
                first = Math.Min(first, _byOrder[i].Min.Start);
        if (first == long.MaxValue)
            return false;
        return TryTakeAt(first = order < DirectoryFormat.UnitOrder ? first : NextUnit(first), order);
    }

    /// <summary>Takes these very pages; false: not all of them are free, or there are no such.</summary>
    public bool TryTakeAt(long first, int order)
    {
        long end = first + (1L << order);
        (long Start, long End) gap = GapUpTo(first);
        if (gap.End < end)
            return false;
        Remove(gap);
        Add(gap.Start, first);
        Add(end, gap.End);
        Taken += end - first;
        return true;
    }

    /// <summary>Gives pages back, as they were taken.</summary>
    public void Give(long first, int order)
    {
        long end = first + (1L << order);
        Taken -= end - first;
        Invariant.Check(GapUpTo(end - 1).End <= first);
        if (GapUpTo(end) is var after && after.Start == end)
            end = Remove(after).End;
        if (first > 0 && GapUpTo(first) is var before && before.End == first)
            first = Remove(before).Start;
        Add(first, end);
    }

    private static long NextUnit(long page) => (page + UnitPages - 1) & -UnitPages;

    private static int OrderOf((long Start, long End) gap) =>
        gap.End - NextUnit(gap.Start) is >= UnitPages and var pages
            ? BitOperations.Log2((ulong)pages)
            : Math.Min(BitOperations.Log2((ulong)(gap.End - gap.Start)), DirectoryFormat.UnitOrder - 1);

    /// <summary>The last gap that begins at or before a page; zeros if there is none.</summary>
    private (long Start, long End) GapUpTo(long page) => _gaps.GetViewBetween(default, (page, long.MaxValue)).Max;

    private void Add(long start, long end)
    {
        if (start < end && _gaps.Add((start, end)))
            _byOrder[OrderOf((start, end))].Add((start, end));
    }

    private (long Start, long End) Remove((long Start, long End) gap)
    {
        _gaps.Remove(gap);
        _byOrder[OrderOf(gap)].Remove(gap);
        return gap;
    }
}
