using System.Runtime.InteropServices;

namespace Rum.Pager.Paging;

/// <summary>
/// Three FIFO queues that hold the blocks of all processes. Invariant: a block with a resident page is in one of them,
/// unless its process is stopped.
/// </summary>
internal sealed unsafe class BlockQueues : IDisposable
{
    private readonly PageBlock* _recent = NewHead(),
        _main = NewHead(),
        _unwanted = NewHead();

    /// <summary>The policy's clock: how many pages have become local so far.</summary>
    internal long Now { get; private set; }

    /// <summary>Of the blocks that were just filled or scanned; null if there is none.</summary>
    internal PageBlock* OldestRecent => _recent->Next == _recent ? null : _recent->Next;

    /// <summary>Of the blocks that the program has called cold; null if there is none.</summary>
    internal PageBlock* OldestUnwanted => _unwanted->Next == _unwanted ? null : _unwanted->Next;

    /// <summary>Of all others; null if there is none.</summary>
    internal PageBlock* OldestMain => _main->Next == _main ? null : _main->Next;

    internal void CountArrival() => Now++;

    internal void MoveToRecent(PageBlock* block) => Append(block, _recent);

    internal void MoveToMain(PageBlock* block) => Append(block, _main);

    internal void MoveToUnwanted(PageBlock* block) => Append(block, _unwanted);

    /// <summary>After all page tables.</summary>
    public void Dispose()
    {
        NativeMemory.Free(_recent);
        NativeMemory.Free(_main);
        NativeMemory.Free(_unwanted);
    }

    private static PageBlock* NewHead()
    {
        var head = (PageBlock*)NativeMemory.AllocZeroed((nuint)sizeof(PageBlock));
        return head->Previous = head->Next = head;
    }

    private void Append(PageBlock* block, PageBlock* head)
    {
        PageBlock.LinkBefore(block, head);
        block->QueuedAt = Now;
    }
}
