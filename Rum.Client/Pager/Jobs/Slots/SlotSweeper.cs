using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Walks through all page tables in small steps to free slots: those that local pages should not keep, and all of a
/// segment that is draining.
/// </summary>
internal sealed class SlotSweeper(List<AddressSpace> spaces, SlotTable slots, PageWriter writer)
{
    private const int PagesPerStep = 1024;

    private int _space = int.MaxValue;
    private long _page;

    internal bool IsSweeping => _space < spaces.Count;

    /// <summary>Begins a walk, unless one is under way. It misses the pages that are in transit.</summary>
    internal void Start()
    {
        if (!IsSweeping)
            (_space, _page) = (0, 0);
    }

    /// <summary>Returns whether it has advanced.</summary>
    internal bool Step(long nowNs)
    {
        if (!IsSweeping)
            return false;
        PageTable table = spaces[_space].Table;
        for (int looked = 0; looked < PagesPerStep; looked++, _page++)
        {
            if (table[_page] == default && (_page = table.NextUsed(_page, long.MaxValue)) == long.MaxValue)
            {
                (_space, _page) = (_space + 1 < spaces.Count ? _space + 1 : int.MaxValue, 0);
                break;
            }
            if (!TrySweep(table, nowNs))
                return looked > 0;
        }
        return true;
    }

    private bool TrySweep(PageTable table, long nowNs)
    {
        PageEntry entry = table[_page];
        if (entry.Place == PagePlace.Resident && !slots.IsWorthKeeping(entry.Slot))
            table[_page] = entry.WithSlot(PageEntry.NoSlot);
        if (entry.Place != PagePlace.Remote)
            return true;
        int slot = slots.Resolve(entry.Slot);
        table[_page] = entry.WithSlot(slot);
        if (slots.SegmentOf(slot).Use != SlotUse.Draining || slots[slot].Write != SlotRecord.NoWrite)
            return true;
        if (!writer.CanRelocate)
            return false;
        writer.Relocate(slot, nowNs);
        return true;
    }
}
