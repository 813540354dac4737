using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// The fetch of some pages of one block. Each mask has a bit for each page of the block. A page is unasked, then asked,
/// then has arrived or failed, and is pending until it is installed or abandoned.
/// </summary>
internal struct BlockFetch
{
    /// <summary>Null while the fetch is unused.</summary>
    internal AddressSpace Space;

    internal long First;
    internal ulong Pages,
        Pending,
        Unasked,
        Asked,
        Failed;

    /// <summary>Pages that the process is installing, and those that it has ever been given.</summary>
    internal ulong Installing,
        Offered;

    /// <summary>Pages for which the silo holds nothing.</summary>
    internal ulong Zeros;

    /// <summary>Pages that a fault or a pin waits for, and those of them that a fault waits for.</summary>
    internal ulong Wanted,
        Touched;

    /// <summary>The page that is asked for and installed before the others, if there is one.</summary>
    internal ulong Lead;

    /// <summary>When the first wanted page began to wait.</summary>
    internal long SinceNs;

    internal long RetryNs,
        AnsweredNs;

    /// <summary>The last refusal.</summary>
    internal PageStatus Status;

    /// <summary>Counts the uses of this entry, so that a late answer is not taken for that of a later one.</summary>
    internal int Use;

    /// <summary>A held fetch is installed only when its page has faulted.</summary>
    internal bool IsHeld,
        IsDue;

    /// <summary>Its pages are new. They are installed as zeros, and their frames stay unused.</summary>
    internal bool IsBlank;

    /// <summary>Each pending page has a reference to a slot, a frame, and the first page of its request.</summary>
    internal PerPage<(int Slot, int Frame, int Head)> At;

    /// <summary>Pending pages that have arrived or failed, and that the pager must end.</summary>
    internal readonly ulong Answered => Pending & ~(Unasked | Asked | Installing);
}

[InlineArray(PageBlock.Pages)]
internal struct PerPage<T>
{
    private T _first;
}
