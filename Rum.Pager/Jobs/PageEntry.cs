namespace Rum.Pager.Jobs;

/// <summary>Where a page of a process is.</summary>
internal enum PagePlace
{
    /// <summary>Nowhere: it reads as zeros.</summary>
    None,

    /// <summary>In its slot only.</summary>
    Remote,

    /// <summary>In its slot, and on its way to the process.</summary>
    Loading,

    /// <summary>In the process. Its slot, if any, has what it held when it was fetched.</summary>
    Resident,

    /// <summary>In a batch that the mover is taking away.</summary>
    Moving,
}

/// <summary>What the pager knows of one page of a process.</summary>
/// <remarks>
/// <code>
/// | 63..43 stamp | 42 down | 41..39 level | 38..35 lives | 34..32 place | 31..0 slot + 1 |
/// </code>
/// </remarks>
internal readonly record struct PageEntry(ulong Bits)
{
    internal const int NoSlot = -1;
    internal const int LivesMax = 15;
    internal const int StampMask = (1 << 21) - 1;

    /// <summary>The entry holds a reference to it.</summary>
    internal int Slot => (int)(uint)Bits - 1;

    internal PagePlace Place => (PagePlace)Field(32, 3);

    /// <summary>How often the clock passes it before it is evicted.</summary>
    internal int Lives => Field(35, 4);

    /// <summary>Not 0: a stream of faults is expected here next, and has reached this level of read-ahead.</summary>
    internal int Level => Field(39, 3);

    /// <summary>That stream's direction: 1 or -1.</summary>
    internal int Step => 1 - 2 * Field(42, 1);

    /// <summary>When that stream was last seen.</summary>
    internal int Stamp => Field(43, 21);

    internal bool IsLocal => Place >= PagePlace.Resident;

    internal static PageEntry Resident(int slot, int lives) =>
        new PageEntry((uint)(slot + 1)).At(PagePlace.Resident).WithLives(lives);

    internal static PageEntry Remote(int slot) => new PageEntry((uint)(slot + 1)).At(PagePlace.Remote);

    internal PageEntry At(PagePlace place) => With(32, 3, (int)place);

    internal PageEntry WithLives(int lives) => With(35, 4, lives);

    internal PageEntry Expecting(int level, int step, int stamp) =>
        With(39, 3, level).With(42, 1, step < 0 ? 1 : 0).With(43, 21, stamp);

    /// <summary>As it would be if no fetch or eviction were under way.</summary>
    internal PageEntry AtRest() =>
        Place switch
        {
            PagePlace.Loading => At(PagePlace.Remote),
            PagePlace.Moving => At(PagePlace.Resident),
            _ => this,
        };

    private int Field(int shift, int width) => (int)(Bits >> shift) & ((1 << width) - 1);

    private PageEntry With(int shift, int width, int value)
    {
        ulong mask = ((1UL << width) - 1) << shift;
        return new(Bits & ~mask | (ulong)value << shift & mask);
    }
}
