namespace Rum.Pager.Paging;

/// <summary>
/// How many of the pages that come with a fault are used. The pager sees no use of a mapped page, so a few fetches
/// withhold one. That page either faults, or is still remote when the others leave again.
/// </summary>
internal sealed unsafe class NeighborUse
{
    // One in so many fetches of so many pages withholds one.
    private const int SampleEvery = 12,
        PagesMin = 4;

    // The shares at which eagerness is 0 and 1.
    private const double Neutral = 0.7,
        High = 0.8;

    // So that the first few misses change nothing.
    private const double FirstShare = 0.85;

    // Each sample has this part in the share. Without samples it returns to neutral within some caches of time.
    private const int SampleWeight = 48,
        TickWeight = 16 * EvictionRegret.TicksPerCache;

    private const double FactorMax = 8;

    private readonly PagePicker _picker = new();
    private double _share;
    private int _fetches;

    internal NeighborUse() => SetShare(FirstShare);

    /// <summary>From -1, where neighbors are often fetched in vain, to 1, where nearly all are used.</summary>
    internal double Eagerness { get; private set; }

    /// <summary>The same as a factor, which is 1 where eagerness is 0.</summary>
    internal double Factor { get; private set; }

    /// <summary>Those of the pages of a block that are fetched for a fault on one of them.</summary>
    internal PageSet Sample(PageBlock* block, PageSet pages, long page)
    {
        if (block->Withheld == 0 && pages.Count >= PagesMin && ++_fetches >= SampleEvery)
            (_fetches, block->Withheld) = (0, (byte)(_picker.Pick(pages.Bits & ~PageSet.Of(page).Bits) + 1));
        return block->Withheld == 0 ? pages : pages with { Bits = pages.Bits & ~(1UL << (block->Withheld - 1)) };
    }

    /// <summary>Notes a fault. Returns whether its page was withheld.</summary>
    /// <param name="loops">A loop uses all pages, but neighbors would displace the part of it that stays.</param>
    internal bool Faulted(PageBlock* block, long page, bool loops)
    {
        bool wasWithheld = page - block->First + 1 == block->Withheld;
        if (wasWithheld)
            Judge(block, loops ? 0 : 1);
        return wasWithheld;
    }

    /// <summary>A cold page of the block leaves.</summary>
    internal void Evicted(PageBlock* block)
    {
        if (block->Withheld != 0)
            Judge(block, 0);
    }

    internal void Tick() => SetShare(_share + (Neutral - _share) / TickWeight);

    private void Judge(PageBlock* block, int used)
    {
        SetShare(_share + (used - _share) / SampleWeight);
        block->Withheld = 0;
    }

    private void SetShare(double share)
    {
        _share = share;
        Eagerness = Math.Clamp((share - Neutral) / (High - Neutral), -1, 1);
        Factor = Math.Pow(FactorMax, Eagerness);
    }
}
