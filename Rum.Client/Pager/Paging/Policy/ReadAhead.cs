using System.Numerics;
using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>
/// Decides which pages of its block come with a faulting page. The number grows with each fault that continues the
/// last fetch, or that comes much sooner than a refault of the pages which the others would displace. It falls to one
/// where access is random. It grows faster if most such pages are used (<see cref="NeighborUse"/>). Faults that
/// continue through whole blocks start a scan (<see cref="ScanTable"/>).
/// </summary>
/// <param name="neighbors">False: only faults that continue a fetch bring more than their object.</param>
internal sealed unsafe class ReadAhead(EvictionPolicy policy, ScanTable scans, bool neighbors)
{
    // From this order on, a fault that continues a fetch takes the whole block. The next one starts a scan, unless
    // neighbors are often fetched in vain: the order then goes on to count blocks.
    private const int WholeOrder = 5,
        OrderMax = 6,
        DoubtedScanOrder = OrderMax + 6;

    // A fetch is continued within so many faults, and a scan meets the next probe within so many.
    private const uint ContinueFaults = 512,
        ProbeFaults = 16,
        ForgetFaults = 8192;

    // Refaults that the displaced pages would have had since the block's last fault: below the first number the order
    // rises, and above the second it is reset. Eagerness scales the first.
    private const double NeutralDense = 0.05,
        Sparse = 0.5;

    // A block that is mostly remote and faults again, not within one burst but before its earlier pages have left, is
    // returning to the working set. Its order rises twice as fast.
    private const int MostlyRemotePages = 55,
        BurstFaults = 4;

    // A block that is mostly remote starts one below the order of an active block nearby, and at most at this one.
    private const int NearBlocks = 4,
        NearOrderMax = 4;

    // With eagerness, so many more or fewer of its pages may be local for that.
    private const int NearEagerPages = 12;

    private const int PagesPerActiveFault = 768;

    // So many first touches of a block have cost as much as filling all of it.
    private const int TouchedPagesMin = 3;

    private readonly RunGuess _next = new(1),
        _previous = new(-1);
    private uint _faults = ForgetFaults;

    // A block is active for so many faults after its last. In a small cache, faults are soon adjacent by chance.
    private long ActiveFaults => ProbeFaults / 2 + policy.CachePages / PagesPerActiveFault;

    private int ScanOrder => policy.Neighbors.Eagerness < 0 ? DoubtedScanOrder : OrderMax;

    // The order rises by so much with each fault that continues a fetch.
    private int ContinueOrders =>
        policy.Neighbors.Eagerness switch
        {
            > 0.75 => 3,
            > 0 => 2,
            _ => 1,
        };

    /// <summary>The pages to fetch for a fault on a remote page; no more than <paramref name="most"/>.</summary>
    /// <param name="isScattered">Whether the fault continues no scan and no fetch.</param>
    internal PageSet ForRemote(AddressSpace space, PageUse use, int most, out bool isScattered)
    {
        (PageTable table, long page, isScattered) = (space.Table, use.Page, false);
        PageBlock* block = table.MakeBlock(page);
        PageSet alone = PageSet.Of(page);
        if (Follows(space, page))
            return alone;
        if (block->IsProbe(page))
            return Note(block, alone, 0, PageBlock.Pages, ProbeFaulted(space, block, most));
        if (policy.Neighbors.Faulted(block, page, policy.Loops))
        {
            policy.Demanded(table, page, alone, continues: false);
            return alone;
        }
        _next.Faulted(page);
        _previous.Faulted(page);
        ulong remote = space.Find(page, PagePlace.Remote);
        int order = Continue(table, page, out int step);
        isScattered = order <= 1;
        if (step == 0)
            order = neighbors ? OrderOfScattered(table, block, BitOperations.PopCount(remote)) : 0;
        else if (order >= WholeOrder && most >= PageBlock.Pages)
        {
            policy.ScanReached(block, BitOperations.PopCount(remote));
            bool isFollowed = order >= ScanOrder && scans.TryStart(space, page, step, PagePlace.Remote);
            // One of many threads may not finish its block before that would leave, and would start over.
            if (!isFollowed && !scans.HasManyThreads)
                policy.ScanPassed(block);
            return Note(block, alone with { Bits = remote }, 0, PageBlock.Pages, order);
        }
        int offset = (int)(page - block->First),
            count = 1 << Math.Min(order, BitOperations.Log2((uint)most)),
            low = step > 0 ? offset
            : step < 0 ? offset - count + 1
            : offset & -count;
        int high = Math.Min(low + count, PageBlock.Pages);
        low = Math.Max(low, 0);
        if (use.Before + use.After > 0 && count + use.Before + use.After <= most)
            (low, high) = (
                Math.Clamp(offset - use.Before, 0, low),
                Math.Clamp(offset + use.After + 1, high, PageBlock.Pages)
            );
        else if (neighbors && count == 1 && most > 2)
        {
            high += _next.PagesFor(page, Math.Min(BitOperations.TrailingZeroCount(~(remote >> offset)), most - 1)) - 1;
            low -=
                _previous.PagesFor(
                    page,
                    Math.Min(
                        BitOperations.LeadingZeroCount(~(remote << (PageBlock.Pages - 1 - offset))),
                        most - (high - offset) + 1
                    )
                ) - 1;
        }
        ulong probe = block->Probe == 0 ? 0 : 1UL << (block->Probe - 1);
        PageSet pages = alone with { Bits = remote & ~probe & PageSet.Run(low, high - low) };
        // The pages of an object are certain to be used.
        if (use.Before + use.After == 0)
            pages = policy.Neighbors.Sample(block, pages, page);
        policy.Demanded(table, page, pages, continues: step != 0);
        return Note(block, pages, low, high, order);
    }

    /// <summary>Counts a fault on a page that has a slot. Returns whether it belongs to a scan.</summary>
    internal bool Follows(AddressSpace space, long page)
    {
        _faults++;
        bool follows = scans.Follow(space, page);
        if (follows)
            Note(space.Table.BlockOf(page), default, 0, PageBlock.Pages, OrderMax);
        return follows;
    }

    /// <summary>
    /// The run to fill with zeros at the first touch of a page. It comes alone unless its surroundings are being used.
    /// </summary>
    internal (long First, long End) ForNew(AddressSpace space, long page, int most)
    {
        PageTable table = space.Table;
        if (!table[page - 1].IsLocal && !table[page + 1].IsLocal && AgeOf(table.BlockOf(page)) > ProbeFaults)
            return (page, page + 1);
        int size = 1 << BitOperations.Log2((uint)most),
            offset = (int)(page % PageBlock.Pages);
        ulong unused = space.Find(PageSet.From(page & -size, (page & -size) + size), PagePlace.None).Bits;
        return (
            page + 1 - BitOperations.LeadingZeroCount(~(unused << (PageBlock.Pages - 1 - offset))),
            page + BitOperations.TrailingZeroCount(~(unused >> offset))
        );
    }

    /// <summary>The other unused pages of a block whose first touches are scattered, once there were several.</summary>
    internal static PageSet AfterNew(AddressSpace space, long page)
    {
        ulong resident = space.Table.BlockOf(page)->Resident;
        bool isScattered = BitOperations.PopCount(resident & ~(resident << 1)) >= TouchedPagesMin;
        return PageSet.Of(page) with { Bits = isScattered ? space.Find(page, PagePlace.None) : 0 };
    }

    /// <summary>That run, or a part of it with the page, has been filled.</summary>
    internal void Filled(AddressSpace space, long page, long first, long end, int most)
    {
        PageBlock* block = space.Table.BlockOf(page);
        _faults++;
        int order = Continue(space.Table, page, out int step);
        if (scans.Follow(space, page))
            return;
        if (end - first == 1 || most < PageBlock.Pages)
        {
            policy.Filled(space.Table, PageSet.From(first, end));
            Note(block, default, (int)(first - block->First), (int)(end - block->First), 0);
            return;
        }

        bool whole = end - first == PageBlock.Pages;
        policy.ScanReached(block, fetched: 0);
        if (!whole || order < OrderMax || !scans.TryStart(space, page, step, PagePlace.None))
            policy.ScanPassed(block);
        Note(block, default, (int)(first - block->First), (int)(end - block->First), Math.Max(order, WholeOrder - 1));
    }

    // Probes that fault block after block start a scan, which fetches the next ones. Returns the block's order.
    private int ProbeFaulted(AddressSpace space, PageBlock* block, int most)
    {
        PageBlock* below = space.Table.BlockOf(block->First - 1),
            above = space.Table.BlockOf(block->First + PageBlock.Pages),
            last = AgeOf(below) <= AgeOf(above) ? below : above;
        bool byScan = AgeOf(last) < ProbeFaults;
        policy.ProbeFaulted(block, byScan);
        if (most == PageBlock.Pages && byScan && last->Order >= WholeOrder)
            scans.TryStart(space, block->First, last == below ? 1 : -1, PagePlace.Remote);
        return byScan ? WholeOrder : 0;
    }

    // The order of a fault just beyond a recent fetch, and its direction; both 0 for any other.
    private int Continue(PageTable table, long page, out int step)
    {
        int order = step = 0;
        for (long near = page - PageBlock.Pages; near <= page + PageBlock.Pages; near += PageBlock.Pages)
        {
            PageBlock* block = table.BlockOf(near);
            if (
                block == null
                || AgeOf(block) > Math.Min(ContinueFaults, ActiveFaults << block->Order)
                || block->Order < order
            )
                continue;
            ulong reach = (ulong)Math.Max((block->High - block->Low) / 16, 1);
            long offset = page - block->First;
            if ((ulong)(offset - block->High) < reach || (ulong)(block->Low - 1 - offset) < reach)
                (order, step) = (OrderAfter(block->Order), offset < block->Low ? -1 : 1);
        }
        return order;
    }

    // A single page may be continued by chance, and only a whole block that is continued starts a scan.
    private int OrderAfter(int order) =>
        order == 0 ? 1
        : order < WholeOrder ? Math.Min(order + ContinueOrders, WholeOrder)
        : Math.Min(order + 1, DoubtedScanOrder);

    private int OrderOfScattered(PageTable table, PageBlock* block, int remote)
    {
        int order = OrderByDensity(block, remote);
        bool isMostlyRemote = remote >= MostlyRemotePages - NearEagerPages * policy.Neighbors.Eagerness;
        for (int distance = -NearBlocks; distance <= NearBlocks && isMostlyRemote; distance++)
        {
            PageBlock* near = table.BlockOf(block->First + distance * PageBlock.Pages);
            if (near != block && AgeOf(near) < Math.Min(ActiveFaults, ContinueFaults))
                order = Math.Max(order, Math.Min(near->Order - 1, NearOrderMax));
        }
        return order;
    }

    private int OrderByDensity(PageBlock* block, int remote)
    {
        double refaults = policy.Regret.RefaultChance * AgeOf(block) * remote;
        if (AgeOf(block) >= ForgetFaults || refaults > Sparse)
            return 0;
        double dense = NeutralDense * policy.Neighbors.Factor;
        bool returns =
            remote >= MostlyRemotePages
            && block->Resident != 0
            && AgeOf(block) >= BurstFaults
            && refaults < (block->Order > 0 ? 2 : 1) * dense;
        int change =
            returns ? 2
            : refaults < dense ? 1
            : -1;
        return Math.Clamp(block->Order + change, 0, OrderMax);
    }

    private uint AgeOf(PageBlock* block) => block == null ? uint.MaxValue : _faults - block->Fault;

    private PageSet Note(PageBlock* block, PageSet pages, int low, int high, int order)
    {
        (block->Fault, block->Low, block->High, block->Order) = (_faults, (byte)low, (byte)high, (byte)order);
        return pages;
    }
}
