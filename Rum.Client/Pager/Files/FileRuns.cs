using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// Which runs a file has. Where a smaller one lies within a larger, the smaller has the bytes. A run only ever takes
/// pages that none has written, so what was written stays where it is. Each is about as large as all before together,
/// so that few reach far, wherever a file is written and however much of its beginning was given back.
/// </summary>
internal sealed class FileRuns
{
    // From here on each makes at least four times as much of all, so that there are never too many.
    private const int Many = 20;

    // A small run is at least eight times the one before, so a file has at most three.
    private const int SmallStep = 3;

    private const int UnitOrder = DirectoryFormat.UnitOrder;

    private FileRunSlots _slots;

    public FileRuns() { }

    public FileRuns(in FileRunSlots slots)
    {
        _slots = slots;
        foreach (ref readonly FileRun run in (ReadOnlySpan<FileRun>)_slots)
            if (!run.IsNone)
                Count++;
    }

    /// <summary>How many there are; they stand in front.</summary>
    public int Count { get; private set; }

    public ref readonly FileRunSlots Slots => ref _slots;

    public ReadOnlySpan<FileRun> All => ((ReadOnlySpan<FileRun>)_slots)[..Count];

    /// <summary>
    /// The run that has a page of the file; none: it is zeros. <paramref name="end"/>: the page up to which that is so.
    /// </summary>
    public FileRun Find(long page, out long end)
    {
        FileRun found = default;
        end = long.MaxValue;
        foreach (FileRun run in All)
        {
            if (!run.Has(page))
                continue;
            if (found.IsNone || run.Order < found.Order)
                found = run;
        }
        if (!found.IsNone)
            end = found.End;
        // One that begins behind is smaller where it lies within.
        foreach (FileRun run in All)
            if (run.Start > page && run.Start < end)
                end = run.Start;
        return found;
    }

    /// <summary>
    /// Adds a run for a page that none has, of a write that reaches up to the page <paramref name="end"/>. False: the
    /// segment has no room for it.
    /// </summary>
    public bool TryAdd(long page, long end, RunSpace space)
    {
        if (Count == FileRunSlots.Count)
            return false;
        int wanted = SmallOrderFor(end) ?? OrderFor(page);
        for (int order = wanted; order >= Math.Min(wanted, UnitOrder); order--)
        {
            if (!space.TryTake(order, out long place))
                continue;
            _slots[Count++] = new FileRun(page >> order << order, order, place);
            return true;
        }
        return false;
    }

    /// <summary>
    /// Gives a page a place below <paramref name="limit"/>, the end of a segment that cannot grow. Nothing was written
    /// beyond that, so a run that lies there can move, and a smaller one can stand in for a part that lies there.
    /// <paramref name="vacated"/> is where a run was before it moved.
    /// </summary>
    public bool TryLower(long page, long limit, RunSpace space, out FileRun vacated)
    {
        FileRun run = Find(page, out _);
        long beyond = run.Start + Math.Max(0, limit - run.Place);
        vacated = default;
        for (int order = run.Order; order >= Math.Min(run.Order, UnitOrder); order--)
        {
            long start = page >> order << order;
            if (start < beyond || (order < run.Order && Count >= Many) || !space.TryTake(order, out long place))
                continue;
            if (place + page - start >= limit)
            {
                space.Give(place, order);
                continue;
            }
            if (order == run.Order)
                vacated = run;
            _slots[order == run.Order ? All.IndexOf(run) : Count++] = new FileRun(start, order, place);
            return true;
        }
        return false;
    }

    /// <summary>
    /// Takes off the runs that lie within a range of pages wholly. They may be given back when the file's entry is on
    /// the silos without them, and what they have is zeros there.
    /// </summary>
    public FileRun[] TakeOff(long start, long end)
    {
        var taken = new List<FileRun>();
        int kept = 0;
        for (int i = 0; i < Count; i++)
        {
            if (_slots[i].Start >= start && _slots[i].End <= end)
                taken.Add(_slots[i]);
            else
                _slots[kept++] = _slots[i];
        }
        for (int i = kept; i < Count; i++)
            _slots[i] = default;
        Count = kept;
        return [.. taken];
    }

    /// <summary>Whether there is one to take off.</summary>
    public bool HasWithin(long start, long end)
    {
        foreach (FileRun run in All)
            if (run.Start >= start && run.End <= end)
                return true;
        return false;
    }

    private static int OrderOf(long pages) => BitOperations.Log2(BitOperations.RoundUpToPowerOf2((ulong)pages));

    private int? SmallOrderFor(long end)
    {
        int order = OrderOf(end);
        foreach (FileRun run in All)
            order = Math.Max(order, run.Order + SmallStep);
        return order < UnitOrder ? order : null;
    }

    private int OrderFor(long page)
    {
        long total = 0;
        foreach (FileRun run in All)
            total += run.IsSmall ? 0 : 1L << run.Order;
        int double_ = Math.Max(OrderOf(total), UnitOrder);
        if (Count >= Many)
            return Math.Min(double_ + 2, DirectoryFormat.SegmentOrder - 1);
        // As large as fits beside the others, unless that is little.
        for (int order = BitOperations.Log2((ulong)total); order >= UnitOrder && 2L << order >= total; order--)
            if (IsFree(page >> order << order, order))
                return order;
        return double_;
    }

    private bool IsFree(long start, int order)
    {
        foreach (FileRun run in All)
            if (run.Start < start + (1L << order) && run.End > start)
                return false;
        return true;
    }
}
