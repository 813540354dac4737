using System.Runtime.InteropServices;

namespace Rum.Pager.Jobs;

/// <summary>The memory of one process as the engine sees it, from its fork or joining to its exit or exec.</summary>
internal sealed class AddressSpace : IDisposable
{
    private GCHandle _handle;

    /// <summary>With a parent, it is a copy of that, and forking until it has its <see cref="Memory"/>.</summary>
    internal AddressSpace(SlotTable slots, BlockQueues queues, AddressSpace? parent = null)
    {
        _handle = GCHandle.Alloc(this);
        Table = new(slots, queues, _handle);
        Family = parent?.Family ?? [];
        Family.Add(this);
        if (parent is not null)
            Table.Inherit(parent.Table);
        IsForking = parent is not null;
    }

    internal PageTable Table { get; }

    internal IProcessMemory Memory { get; set; } = null!;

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

    /// <summary>Its batch or fork has outlasted a check, as when the process is stopped.</summary>
    internal bool IsSlow { get; set; }

    public void Dispose()
    {
        Family.Remove(this);
        Table.Dispose();
        _handle.Free();
    }
}
