using System.Runtime.CompilerServices;

namespace Rum.Pager.Paging;

/// <summary>Where a page of a process is.</summary>
internal enum PagePlace
{
    /// <summary>Nowhere: it reads as zeros.</summary>
    None,

    /// <summary>In its slot only.</summary>
    Remote,

    /// <summary>On its way to the process, from its slot or as zeros.</summary>
    Loading,

    /// <summary>In the process. Its slot, if any, has what it held when it was fetched.</summary>
    Resident,

    /// <summary>In a batch that is being evicted.</summary>
    Moving,
}

/// <summary>What the pager knows of one page of a process.</summary>
/// <remarks>
/// <code>
/// | 63..54 fetch | 53..41 tick | 40..39 unused | 38..35 lives | 34..32 place | 31..0 slot + 1 |
/// </code>
/// </remarks>
internal readonly record struct PageEntry(ulong Bits)
{
    internal const int NoSlot = -1;

    /// <summary>In place of a slot: the page is at its fixed place in a segment.</summary>
    internal const int Home = -2;

    internal const int LivesMax = 15,
        FetchBits = 10;
    internal const int TickMask = (1 << 13) - 1;

    /// <summary>A page that is in the process and has no slot.</summary>
    internal static PageEntry New => default(PageEntry).At(PagePlace.Resident);

    internal int Slot => (int)(uint)Bits - 1;

    internal PagePlace Place => (PagePlace)Field(32, 3);

    /// <summary>How many evictions of its block it survives.</summary>
    internal int Lives => Field(35, 4);

    /// <summary>When it was last evicted.</summary>
    internal int Tick => Field(41, 13);

    /// <summary>The fetch of a page that is loading.</summary>
    internal int Fetch => Field(54, FetchBits);

    internal bool IsLocal => Place >= PagePlace.Resident;

    internal bool IsInTransit => Place is PagePlace.Loading or PagePlace.Moving;

    internal bool IsCold => Place == PagePlace.Resident && Lives == 0;

    internal PageEntry At(PagePlace place) => With(32, 3, (int)place);

    internal PageEntry Loading(int fetch) => At(PagePlace.Loading).With(54, FetchBits, fetch);

    internal PageEntry WithSlot(int slot) => With(0, 32, slot + 1);

    internal PageEntry WithLives(int lives) => With(35, 4, lives);

    internal PageEntry WithTick(int tick) => With(41, 13, tick);

    /// <summary>The state machine of a page. A discard may end any state, and mremap fills an empty entry.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool MayBecome(PageEntry next) =>
        next.Place switch
        {
            PagePlace.None => next == default,
            PagePlace.Remote => next.Slot != NoSlot && Place != PagePlace.Resident,
            PagePlace.Loading => Place == PagePlace.Remote ? next.Slot >= 0 : !IsLocal && next.Slot == Slot,
            PagePlace.Resident => Place != PagePlace.Remote,
            _ => IsLocal,
        };

    /// <summary>As it would be if no fetch or eviction were under way.</summary>
    internal PageEntry AtRest() =>
        Place switch
        {
            PagePlace.Loading => Slot == NoSlot ? default : At(PagePlace.Remote),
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
