using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// One mapped segment, as one engine sees it: its address range and the leaves in the engine's lanes.
/// </summary>
internal sealed unsafe class Region : ILeafIndex
{
    private readonly LaneSet _lanes;

    internal Region(IPageMapper mapper, nint address, in RegionOptions options, LaneSet lanes)
    {
        (Address, _lanes) = (address, lanes);
        (Segment, ReadOnly, Fresh) = (options.Segment, options.ReadOnly, options.Fresh);
        Reserved = Layout.PagesFor(options.ReservedBytes) << Layout.PageShift;
        Copies = ReadOnly || !mapper.Moves;
        Pages = Layout.PagesFor(options.Bytes);
        Shared = new SharedRegion(mapper, address, Reserved, lanes.Count);
    }

    /// <summary>The same region for another engine.</summary>
    internal Region(Region other, LaneSet lanes)
    {
        (Address, _lanes) = (other.Address, lanes);
        (Segment, ReadOnly, Fresh, Reserved) = (other.Segment, other.ReadOnly, other.Fresh, other.Reserved);
        (Copies, Pages, Poisoned, Gone, Shared) = (other.Copies, other.Pages, other.Poisoned, other.Gone, other.Shared);
    }

    internal SharedRegion Shared { get; }

    internal int Index { get; set; }

    internal nint Address { get; }

    internal long Reserved { get; }

    /// <summary>Accessible pages.</summary>
    internal long Pages { get; set; }

    internal SegmentHandle Segment { get; set; }

    internal bool ReadOnly { get; }

    internal bool Fresh { get; }

    /// <summary>How often a replica had no capacity for a page, which the others may have stored.</summary>
    internal long RefusedWrites { get; set; }

    /// <summary>Pages come by copy and go by drop, not by move: MOVE works only between writable mappings.</summary>
    internal bool Copies { get; }

    /// <summary>Unmapped already; only requests that were outstanding keep it.</summary>
    internal bool Closed { get; set; }

    /// <summary>A fault in it was given up: some pages may be marked so that touching them is SIGBUS.</summary>
    internal bool Poisoned { get; set; }

    /// <summary>
    /// The silos refused a write as Gone: they store nothing of the segment any more, whatever was acknowledged before.
    /// Nobody frees what a live session writes, so the session is over there.
    /// </summary>
    internal bool Gone { get; set; }

    /// <summary>Slots and trims that name this region.</summary>
    internal int Busy { get; set; }

    internal AddressSpace Space { get; set; } = null!;

    internal PageTable Table => Space.Table;

    internal PageEntry this[long page] => Table[page];

    PageLeaf* ILeafIndex.this[long number] =>
        (ulong)number < (ulong)Shared.LeafUses.Length
        && Owns(number << PageTable.LeafShift)
        && Shared.LeafUses[(int)number]
            ? Shared.LeafOf(number)
            : null;

    internal static Region Of(AddressSpace space) => ((RegionMemory)space.Memory).Region;

    internal bool Contains(nint address) => address >= Address && address < AddressOf(Pages);

    internal nint AddressOf(long page) => Address + (nint)(page << Layout.PageShift);

    /// <summary>Whether other engines serve parts of it.</summary>
    internal bool IsDivided => !_lanes.OwnsAll;

    /// <summary>Whether a page is in this engine's lanes.</summary>
    internal bool Owns(long page) => _lanes.OwnsAll || _lanes.Has(Shared.LaneOf(page));

    /// <summary>This engine's first page of a range that may be here or at a silo; otherwise the end.</summary>
    internal long NextUsed(long page, long end)
    {
        if (Fresh)
            return Table.NextUsed(page, end);
        while (page < end && !Owns(page))
            page = LaneSet.StripeEnd(page);
        return Math.Min(page, end);
    }

    long ILeafIndex.Next(long number, long last)
    {
        Span<bool> uses = Shared.LeafUses[..(int)(Math.Min(last, Shared.LeafUses.Length - 1) + 1)];
        while (number < uses.Length && uses[(int)number..].IndexOf(true) is >= 0 and var offset)
        {
            long page = (number + offset) << PageTable.LeafShift;
            if (Owns(page))
                return number + offset;
            number = LaneSet.StripeEnd(page) >> PageTable.LeafShift;
        }

        return -1;
    }

    // A leaf is removed only when its entries are blank, or when the region is closed.
    PageLeaf* ILeafIndex.Add(long number, LeafEntries* shared)
    {
        Invariant.Check(Owns(number << PageTable.LeafShift));
        Shared.LeafUses[(int)number] = true;
        Shared.LeafOf(number)->Entries = Shared.EntriesOf(number);
        return Shared.LeafOf(number);
    }

    void ILeafIndex.Remove(long number) => Shared.LeafUses[(int)number] = false;
}
