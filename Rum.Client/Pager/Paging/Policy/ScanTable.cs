using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>
/// The scans that the pager works ahead of, by fetching remote blocks or filling new ones with zeros. The first missing
/// page of each window stays unmapped as a marker. When the program faults on it, the next window is due, so between
/// one and two windows are ready or on their way.
/// </summary>
internal sealed unsafe class ScanTable(EvictionPolicy policy, CacheRoom room, FetchLimits limits)
{
    private const int ScansMax = FetchLimits.ScansMax;

    // All scans together keep their windows within a part of the cache, unless the link needs more.
    private const int WindowBlocksMax = 8,
        CachePart = 32;

    // A block that lacks at most so many pages counts as so many.
    private const int LocalBlockCost = 16;

    // A scan ends after so many blocks in which no page is missing.
    private const int GapBlocksMax = 32;

    // A scan is forgotten after so many faults of others.
    private const int ForgetFaults = 4096;

    private readonly Scan[] _scans = new Scan[ScansMax];
    private long _faults;
    private int _turn;

    // A bit for each scan: those in use, and those of them with blocks that are due.
    private UInt128 _used;
    private UInt128 _due;

    internal bool HasDue => _due != 0;

    /// <inheritdoc cref="FetchLimits.HasManyThreads"/>
    internal bool HasManyThreads => limits.HasManyThreads;

    // A scan counts as running for so many faults of others.
    private int RunningFaults => 2 * limits.Scans;

    /// <summary>
    /// Starts a scan after the block of a faulting page. It brings the pages that are in <paramref name="place"/>.
    /// </summary>
    internal bool TryStart(AddressSpace space, long page, int step, PagePlace place)
    {
        int index = FirstOf(~_used);
        bool isFull = index >= limits.Scans;
        for (int i = 0; isFull && i < limits.Scans; i++)
            if (i == 0 || _scans[i].Fault < _scans[index].Fault)
                index = i;
        if (isFull && _faults - _scans[index].Fault < RunningFaults)
            return false;
        Stop(index);
        long first = page & -PageBlock.Pages,
            stride = step * PageBlock.Pages;
        _scans[index] = new Scan(space, place, stride)
        {
            Tail = first,
            Next = first + stride,
            End = first + stride,
        };
        _used |= UInt128.One << index;
        Advance(index, page);
        return true;
    }

    /// <summary>Notes a fault. True: it is on a marker, or in a block that is due, and the page comes alone.</summary>
    internal bool Follow(AddressSpace space, long page)
    {
        _faults++;
        for (UInt128 left = _used; left != 0; left &= left - 1)
        {
            int index = FirstOf(left);
            ref Scan scan = ref _scans[index];
            if (_faults - scan.Fault > ForgetFaults)
                Stop(index);
            else if (scan.Space == space && scan.Marker == page)
            {
                Advance(index, page);
                return true;
            }
            else if (scan.Space == space && scan.IsDue(page))
                return true;
        }
        return false;
    }

    /// <summary>Whether a scan expects the program in the block that begins with this page.</summary>
    internal bool Covers(AddressSpace space, long first)
    {
        for (UInt128 left = _used; left != 0; left &= left - 1)
        {
            ref Scan scan = ref _scans[FirstOf(left)];
            if (scan.Space == space && (first - scan.Tail) * scan.Stride > 0 && (scan.End - first) * scan.Stride > 0)
                return true;
        }
        return false;
    }

    /// <summary>Whether a page is in a block that a scan has yet to bring. That scan then has the next turn.</summary>
    internal bool Hurry(AddressSpace space, long page)
    {
        for (UInt128 left = _due; left != 0; left &= left - 1)
        {
            int index = FirstOf(left);
            ref Scan scan = ref _scans[index];
            if (scan.Space != space || !scan.IsDue(page))
                continue;
            _turn = index;
            return true;
        }
        return false;
    }

    /// <summary>Takes the missing pages of the next due block, and its marker or -1. Scans take turns.</summary>
    internal PageSet Take(out AddressSpace space, out PagePlace place, out long marker)
    {
        int index = (_turn + FirstOf(UInt128.RotateRight(_due, _turn))) % ScansMax;
        ref Scan scan = ref _scans[index];
        (space, place, _turn) = (scan.Space, scan.Place, index + 1);
        marker = scan.Marker >= 0 && (scan.Marker & -PageBlock.Pages) == scan.Next ? scan.Marker : -1;
        var pages = new PageSet(scan.Next, space.Find(scan.Next, place) & ~(marker < 0 ? 0 : PageSet.Of(marker).Bits));
        if ((scan.Next += scan.Stride) == scan.End)
            _due &= ~(UInt128.One << index);
        return pages;
    }

    /// <summary>Ends the scans that would still bring pages of a range whose mappings have changed.</summary>
    internal void Forget(AddressSpace space, long first, long end)
    {
        for (UInt128 left = _used; left != 0; left &= left - 1)
        {
            int index = FirstOf(left);
            ref Scan scan = ref _scans[index];
            long low = Math.Min(scan.Tail, scan.End),
                high = Math.Max(scan.Tail, scan.End) + PageBlock.Pages;
            if (scan.Space == space && first < high && end > low)
                Stop(index);
        }
    }

    private static int FirstOf(UInt128 scans) => (int)UInt128.TrailingZeroCount(scans);

    private void Advance(int index, long page)
    {
        ref Scan scan = ref _scans[index];

        Pass(ref scan, page & -PageBlock.Pages);
        StopTwins(index);
        // Among many other faults the markers cost little, and the memory of a large window costs more.
        int wanted = _faults - scan.Fault > RunningFaults / 2 ? scan.Blocks - 1 : 2 * scan.Blocks;
        (scan.Fault, scan.Marker) = (_faults, -1);
        scan.Blocks = (int)Math.Max(Math.Min(wanted, ShareOfBlocks()), 1);
        long start = scan.End;
        ulong missing = scan.Space.Find(start, scan.Place);
        for (int gap = 0; missing == 0 && scan.Place == PagePlace.Remote && gap < GapBlocksMax; gap++)
            missing = scan.Space.Find(start += scan.Stride, scan.Place);
        // Beyond the mapping there may be memory that is not the pager's to fill.
        while (scan.Place == PagePlace.None && scan.Blocks > 0 && !IsOneMapping(scan, page, start))
            scan.Blocks /= 2;
        if (missing == 0 || scan.Blocks == 0)
            return;
        scan.Marker =
            start + (scan.Stride > 0 ? BitOperations.TrailingZeroCount(missing) : BitOperations.Log2(missing));
        scan.End = EndOfWindow(scan, start);
        _due |= UInt128.One << index;
    }

    // Blocks that are nearly local take no room, so a full window can have more of them.
    private static long EndOfWindow(in Scan scan, long start)
    {
        if (scan.Place != PagePlace.Remote || scan.Blocks < WindowBlocksMax / 2)
            return start + scan.Blocks * scan.Stride;
        for (int left = scan.Blocks * PageBlock.Pages; left > 0; start += scan.Stride)
            left -=
                BitOperations.PopCount(scan.Space.Find(start, scan.Place)) > LocalBlockCost
                    ? PageBlock.Pages
                    : LocalBlockCost;
        return start;
    }

    // Two scans that follow the same accesses would take turns, and each would find the other's blocks local.
    private void StopTwins(int index)
    {
        ref Scan scan = ref _scans[index];
        for (UInt128 left = _used & ~(UInt128.One << index); left != 0; left &= left - 1)
        {
            ref Scan other = ref _scans[FirstOf(left)];
            if (
                other.Space == scan.Space
                && other.Stride == scan.Stride
                && other.Place == scan.Place
                && (scan.Tail - other.Tail) * scan.Stride >= 0
                && (other.End - scan.Tail) * scan.Stride > 0
            )
                Stop(FirstOf(left));
        }
    }

    private static bool IsOneMapping(in Scan scan, long page, long start)
    {
        long last = start + (scan.Blocks - 1) * scan.Stride,
            low = Math.Min(page, last);
        return scan.Space.Memory.IsOneMapping(low, Math.Max(page + 1, last + PageBlock.Pages) - low);
    }

    private long ShareOfBlocks()
    {
        int running = 0;
        for (UInt128 left = _used; left != 0; left &= left - 1)
            running += _faults - _scans[FirstOf(left)].Fault < RunningFaults ? 1 : 0;
        long pages = room.Size / CachePart / policy.Regret.Tightness,
            byCache = Math.Min(pages / PageBlock.Pages / running, WindowBlocksMax);
        return Math.Max(byCache, limits.PathBlocks / running);
    }

    private void Pass(ref Scan scan, long end)
    {
        for (; (end - scan.Tail) * scan.Stride > 0; scan.Tail += scan.Stride)
            if (scan.Space.Table.BlockOf(scan.Tail) is var block && block != null)
                policy.ScanPassed(block);
    }

    private void Stop(int index)
    {
        Pass(ref _scans[index], _scans[index].Next);
        (_scans[index], _used, _due) = (default, _used & ~(UInt128.One << index), _due & ~(UInt128.One << index));
    }

    /// <summary>
    /// Positions are first pages of blocks, in the scan's direction. The program has reached Tail, the blocks up to
    /// Next are brought, and those up to End are due.
    /// </summary>
    private record struct Scan(AddressSpace Space, PagePlace Place, long Stride)
    {
        internal long Tail,
            Next,
            End,
            Marker,
            Fault;
        internal int Blocks;

        internal readonly bool IsDue(long page) =>
            (page & -PageBlock.Pages) is var first && (first - Next) * Stride >= 0 && (End - first) * Stride > 0;
    }
}
