using System.Runtime.InteropServices;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>A region of this process, or all memory of a process of a job, as the pager sees it.</summary>
internal sealed class AddressSpace : IDisposable
{
    private GCHandle _handle;

    /// <summary>With a parent, it is a copy of that, and forking until it has its <see cref="Memory"/>.</summary>
    internal AddressSpace(
        Backing backing,
        BlockQueues queues,
        ILeafIndex leaves,
        PageEntry blank = default,
        AddressSpace? parent = null
    )
    {
        _handle = GCHandle.Alloc(this);
        Table = new(backing, queues, leaves, _handle, blank);
        Family = parent?.Family ?? [];
        Family.Add(this);
        if (parent is not null)
            Table.Inherit(parent.Table);
        IsForking = parent is not null;
    }

    internal PageTable Table { get; }

    internal IProcessMemory Memory { get; set; } = null!;

    /// <summary>The address of its page 0, in pages.</summary>
    internal long Origin { get; set; }

    /// <summary>The segment that it maps; null for a process of a job.</summary>
    internal SegmentHandle? Segment { get; set; }

    /// <summary>Those that were forked from one another, and may share resident pages; this one among them.</summary>
    internal List<AddressSpace> Family { get; }

    internal bool HasRelatives => Family.Count > 1;

    /// <summary>No page may leave between the copying of the table and the kernel's fork.</summary>
    internal bool IsForking { get; set; }

    /// <summary>Whether it has exited. Fetches and faults may still name it.</summary>
    internal bool IsGone => !_handle.IsAllocated;

    /// <summary>The pages that are being taken away; <see cref="BatchPages"/> of them.</summary>
    internal long[] Batch { get; } = new long[IProcessMemory.BatchPagesMax];

    internal int BatchPages { get; set; }

    /// <summary>Whether the process has been given the batch.</summary>
    internal bool IsMoving { get; set; }

    /// <summary>Something waits for the process to finish its work, so it is given no more.</summary>
    internal bool IsDraining { get; set; }

    /// <summary>Whether it cannot be given a batch now.</summary>
    internal bool IsOccupied => IsMoving || IsForking || IsDraining;

    /// <summary>Its batch or fork has outlasted a check, as when the process is stopped.</summary>
    internal bool IsSlow { get; set; }

    /// <summary>Whether this pager may bring a page.</summary>
    internal bool Reaches(long page) => (Memory.Reach(page & -PageBlock.Pages) >> (int)page & 1) != 0;

    internal bool IsRemote(long page) => Reaches(page) && Table[page].Place == PagePlace.Remote;

    /// <summary>A bit for each page of this one's block that is in a place, and that this pager may bring.</summary>
    internal ulong Find(long page, PagePlace place) =>
        Find(PageSet.Of(page) with { Bits = ulong.MaxValue }, place).Bits;

    /// <summary>The same among some pages.</summary>
    internal PageSet Find(PageSet pages, PagePlace place) =>
        Table.Find(pages with { Bits = pages.Bits & Memory.Reach(pages.First) }, place);

    public void Dispose()
    {
        Family.Remove(this);
        Table.Dispose();
        _handle.Free();
    }
}
