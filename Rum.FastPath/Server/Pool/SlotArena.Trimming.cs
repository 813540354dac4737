using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Server.Pool;

// While memory is short, all free slots go back to the kernel, also those of partial blocks. Pages lie in the order in
// which they were written, so a shard that moves away may leave no whole block free.
internal sealed unsafe partial class SlotArena
{
    // Overwrites keep freeing and taking a few slots.
    private const int TrimSlotsMin = 8;
    private const int VisitsAtOnce = 1024;

    private volatile bool _isShort,
        _trimAsked;
    private int _unvisited;
    private bool _avoidsHugePages;

    /// <summary>Whether <see cref="TrimSome"/> has work.</summary>
    public bool IsTrimming => _trimAsked || _unvisited > 0;

    /// <summary>True asks for a pass over all blocks, and stops taking memory ahead until false. Any thread.</summary>
    public void Trim(bool isShort) => _trimAsked = _isShort = isShort;

    /// <summary>Returns the memory of at most one block.</summary>
    public void TrimSome()
    {
        if (_unvisited == 0)
            (_trimAsked, _unvisited) = (false, _blockCount);
        if (_warmer is { Done: true })
            TakeWarm();
        if (_idleCount > 0)
        {
            DiscardIdle();
            return;
        }
        for (int visits = 0; visits < VisitsAtOnce && _unvisited > 0; visits++)
        {
            Block* block = _blocks + --_unvisited;
            if (block->State == BlockState.Partial && SlotsPerBlock - block->Used - block->Holes >= TrimSlotsMin)
            {
                DiscardFreeSlots(_unvisited);
                return;
            }
        }
    }

    private void DiscardFreeSlots(int b)
    {
        Block* block = _blocks + b;
        Span<bool> free = stackalloc bool[SlotsPerBlock];
        free.Clear();
        free[block->Untouched..].Fill(true);
        for (ushort slot = block->FirstFree; slot != EndOfList; slot = _links[((long)b * SlotsPerBlock) + slot])
            free[slot] = true;
        // Otherwise khugepaged would fill the holes again.
        if (HugePages && !_avoidsHugePages)
            _avoidsHugePages = Mappings.madvise(_memory.Start, (nuint)_memory.Bytes, Mappings.MADV_NOHUGEPAGE) == 0;
        // This splits a huge page. One that is only partly unmapped stays charged until the kernel reclaims.
        _ = Mappings.madvise(_memory.Start + (b * BlockBytes), Layout.PageSize, Mappings.MADV_COLD);
        foreach (Range run in MemoryExtensions.Split<bool>(free, false))
        {
            (int first, int count) = run.GetOffsetAndLength(SlotsPerBlock);
            if (count > 0)
                _memory.Discard((b * BlockBytes) + (first * Layout.PageSize), count * Layout.PageSize);
        }
        SetHoles(block, SlotsPerBlock - block->Used);
    }

    private void SetHoles(Block* block, int holes)
    {
        ResidentBytes -= (holes - block->Holes) * Layout.PageSize;
        block->Holes = (ushort)holes;
    }
}
