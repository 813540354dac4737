using System.Runtime.InteropServices;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// The entries of leaves that no table has any more. Their slots are released in small steps, so that faults go on
/// after a large munmap or a process's exit.
/// </summary>
internal sealed unsafe class RetiredLeaves(Backing slots)
{
    private const int LeavesPerStep = 8;

    private readonly Stack<nint> _entries = new();

    internal bool IsEmpty => _entries.Count == 0;

    internal void Add(LeafEntries* entries) => _entries.Push((nint)entries);

    /// <summary>Returns whether there were any.</summary>
    internal bool Step()
    {
        int done = 0;
        for (; done < LeavesPerStep && _entries.TryPop(out nint next); done++)
        {
            var entries = (LeafEntries*)next;
            for (int i = 0; i < PageTable.LeafPages; i++)
                slots.Release(new PageEntry(entries->Bits[i]).Slot);
            NativeMemory.Free(entries);
        }
        return done > 0;
    }
}
