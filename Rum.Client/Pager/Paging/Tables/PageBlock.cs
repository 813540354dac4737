using System.Runtime.InteropServices;

namespace Rum.Pager.Paging;

/// <summary>
/// What the policy knows of 64 adjacent pages. Blocks are the nodes of circular lists (<see cref="BlockQueues"/>).
/// Times are those of <see cref="EvictionPolicy"/>.
/// </summary>
internal unsafe struct PageBlock
{
    internal const int Pages = 64;

    /// <summary>Both null while it is in no queue.</summary>
    internal PageBlock* Previous,
        Next;

    internal GCHandle Owner;
    internal long First;
    internal long QueuedAt;

    /// <summary>A bit for each page that is resident.</summary>
    internal ulong Resident;

    /// <summary>When it was last known to be used.</summary>
    internal long UsedAt;

    /// <summary>The time between its last two uses, if a scan had to fetch it; otherwise 0.</summary>
    internal uint Period;

    /// <summary>The number of the last fault in it; 0: none.</summary>
    internal uint Fault;

    /// <summary>That fault brought the pages from Low up to High, of at most two to the power of Order.</summary>
    internal byte Low,
        High,
        Order;

    /// <summary>One more than the offset of the page that was evicted to detect its next use; 0: none.</summary>
    internal byte Probe;

    /// <summary>The same for a page that a fetch has left out (<see cref="NeighborUse"/>).</summary>
    internal byte Withheld;

    /// <summary>How many of its probes in a row have faulted outside a scan.</summary>
    internal byte Hits;

    /// <summary>Whether the page that last left it had to be written.</summary>
    internal bool WasDirty;

    /// <summary>Whether that page left from the recent queue, soon after a scan had passed it.</summary>
    internal bool LeftEarly;

    /// <summary>The tick in which a page of zeros last left it; 0: none did.</summary>
    internal ushort ZerosTick;

    internal readonly AddressSpace Space => (AddressSpace)Owner.Target!;

    internal readonly bool IsProbe(long page) => page - First + 1 == Probe;

    /// <summary>The first page after the block of this one.</summary>
    internal static long EndOf(long page) => (page | (Pages - 1)) + 1;

    internal static void Unlink(PageBlock* block)
    {
        if (block->Next == null)
            return;
        block->Previous->Next = block->Next;
        block->Next->Previous = block->Previous;
        block->Previous = block->Next = null;
    }

    internal static void LinkBefore(PageBlock* block, PageBlock* next)
    {
        Unlink(block);
        block->Previous = next->Previous;
        block->Next = next;
        next->Previous->Next = block;
        next->Previous = block;
    }
}
