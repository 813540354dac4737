using Rum.Core;
using Rum.FastPath.Linux;
using static Rum.Pager.Linux.PagerNative;

namespace Rum.Pager.Paging;

/// <content>
/// Transparent huge pages. They are made in an area of their own and moved from there: a move keeps one whole where its
/// destination has no page table, and else splits it, which costs time and nothing more.
/// </content>
internal sealed unsafe partial class LinuxPageMapper
{
    /// <summary>Pages of one that an entry of the second level maps.</summary>
    internal const int PagesPerHuge = 512;

    private const long HugeBytes = (long)PagesPerHuge << Layout.PageShift;

    // Twice a huge page, so that one lies in it; 0 until the first is wanted.
    private nint _nursery;

    /// <summary>Whether pages come by system calls, beside which moves cost little on most machines.</summary>
    internal bool IsChannelSlow { get; init; }

    public int HugePages => Moves && (!IsChannelSlow || CopiesFaster) ? PagesPerHuge : 0;

    public bool TryBackHuge(int slot)
    {
        if (_nursery == 0 && !TryOpenNursery())
            return false;
        nint page = HugeIn(_nursery),
            to = SlotAddress(slot);
        byte last = 0;
        if (Madvise(page, Layout.PageSize, MadvPopulateWrite) == 0)
            _ = Mincore(page + (nint)HugeBytes - Layout.PageSize, Layout.PageSize, &last);
        DropPageTable(to, PagesPerHuge);
        if ((last & 1) != 0 && _uffd.MovePages(to, page, HugeBytes) == HugeBytes)
            return true;
        GiveBack(page, HugeBytes);
        GiveBack(to, HugeBytes);
        return false;
    }

    private static nint HugeIn(nint area) => (area + (nint)HugeBytes - 1) & (nint)(-HugeBytes);

    /// <summary>Before a move to missing pages: each fault there has left a table.</summary>
    private static void DropPageTable(nint to, int count)
    {
        if (count == PagesPerHuge)
            GiveBack(to, HugeBytes);
    }

    // It gets a page table, too. Linux before 6.14 keeps that, and so never makes a page here that it would only split.
    private bool TryOpenNursery()
    {
        nint area = TryReserve(2 * HugeBytes, ProtRead | ProtWrite);
        if (area == -1)
            return false;
        _nursery = area;
        *(byte*)HugeIn(area) = 1;
        GiveBack(HugeIn(area), HugeBytes);
        Madvise(area, (nuint)(2 * HugeBytes), MadvHugePage);
        return true;
    }

    private void CloseNursery()
    {
        if (_nursery != 0)
            SparseAreas.Unmap(_nursery, 2 * HugeBytes);
    }
}
