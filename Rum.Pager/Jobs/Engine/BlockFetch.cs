using System.Numerics;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Jobs;

/// <summary>The fetch of some pages of one block. Each mask has a bit for each page of the block.</summary>
internal sealed unsafe class BlockFetch(int pagesMax) : IDisposable
{
    private readonly byte* _images = (byte*)
        NativeMemory.AlignedAlloc((nuint)(pagesMax << Layout.PageShift), Layout.PageSize);

    /// <summary>It holds a reference to the slot of each of its pages.</summary>
    internal int[] Slots { get; } = new int[PageBlock.Pages];

    internal AddressSpace Space { get; private set; } = null!;

    internal long First { get; private set; }

    internal ulong Pages { get; private set; }

    /// <summary>The page that a thread waits for, or -1.</summary>
    internal long Wanted { get; set; }

    internal long SinceNs { get; set; }

    internal long RetryNs { get; set; }

    internal PageStatus Status { get; set; }

    internal ulong Unasked { get; set; }

    internal ulong Asked { get; set; }

    internal ulong Failed { get; set; }

    /// <summary>Installed or abandoned.</summary>
    internal ulong Done { get; set; }

    internal void Reset(AddressSpace space, PageSet pages, long wanted, long sinceNs)
    {
        Invariant.Check(pages.Count > 0 && pages.Count <= pagesMax);
        (Space, First, Pages, Wanted) = (space, pages.First, pages.Bits, wanted);
        (SinceNs, RetryNs, Status) = (sinceNs, 0, PageStatus.Ok);
        Unasked = Asked = Failed = Done = 0;
    }

    /// <summary>The images are packed, so those of adjacent pages are adjacent.</summary>
    internal byte* ImageOf(int i) => _images + (BitOperations.PopCount(Pages & ((1UL << i) - 1)) << Layout.PageShift);

    /// <summary>The program may have unmapped, moved or discarded the page meanwhile.</summary>
    internal bool IsStillWanted(int i) =>
        Space.Table[First + i] is { Place: PagePlace.Loading } entry && entry.Slot == Slots[i];

    internal bool IsReady(int i) => ((Pages & ~Done & ~Failed) >> i & 1) != 0 && IsStillWanted(i);

    public void Dispose() => NativeMemory.AlignedFree(_images);
}
