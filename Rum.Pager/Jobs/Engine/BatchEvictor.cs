using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// Has the processes give up the pages that the policy chooses, in batches and ahead of need, and finds a slot for each
/// page that has changed.
/// </summary>
internal sealed unsafe class BatchEvictor(
    EvictionPolicy policy,
    CacheRoom room,
    SlotTable slots,
    SlotWriter writer,
    PageHash hash,
    PagerCounts counts
)
{
    // Bounds the time that faults wait for one step.
    private const int TurnsMax = 64;
    private const int KeptLives = 3,
        RelativesMax = 64;

    // So many batches of pages are kept free.
    private const int BatchesAhead = 3;

    // Those that have a batch.
    private readonly List<AddressSpace> _busy = [];
    private long _keptSinceEviction;

    /// <summary>Pages in batches. Each may turn out to need a slot.</summary>
    internal int Moving { get; private set; }

    /// <summary>Whether pages are pinned or locked wherever the policy looks.</summary>
    internal bool IsStuck => _keptSinceEviction > Math.Min(room.Local, 4096);

    /// <summary>Whether there is too little room for the faults to come.</summary>
    internal bool IsDue => room.Free + Expected < BatchesAhead * BatchPages;

    /// <summary>Pages in the batches of processes that are not slow.</summary>
    internal int Expected
    {
        get
        {
            int pages = 0;
            foreach (AddressSpace space in _busy)
                pages += space.IsSlow ? 0 : space.BatchPages;
            return pages;
        }
    }

    /// <summary>Whether <see cref="Finish"/> has work.</summary>
    internal bool HasFinished
    {
        get
        {
            foreach (AddressSpace space in _busy)
                if (CanFile(space))
                    return true;
            return false;
        }
    }

    private int BatchPages => (int)Math.Clamp(room.Size / 32, 4, IProcessMemory.BatchPagesMax);

    /// <summary>Begins batches if it can. Returns whether any block has had its turn.</summary>
    internal bool TryBegin()
    {
        int wanted = Math.Min(BatchPages, slots.Free - Moving),
            turns = 0;
        if (writer.Unused - Expected < wanted)
            return false;
        bool advanced = false;
        // A block that would have to be split waits for the next batch.
        for (int least = wanted > PageBlock.Pages ? PageBlock.Pages - 2 : 1; wanted >= least && turns++ < TurnsMax; )
        {
            PageBlock* block = policy.Next(out EvictionPolicy.Turn turn);
            if (block == null)
                break;
            AddressSpace space = block->Space;
            if (space.IsMoving || space.IsForking)
            {
                // That takes a moment. Passing the process by would put all the pressure on the others.
                if (!space.IsSlow)
                    break;
                policy.Skip(block);
                continue;
            }
            int count = policy.Take(block, turn, space.Batch.AsSpan(space.BatchPages, wanted));
            if (count > 0 && space.BatchPages == 0)
                _busy.Add(space);
            (space.BatchPages, Moving, wanted) = (space.BatchPages + count, Moving + count, wanted - count);
            advanced = true;
        }
        foreach (AddressSpace space in _busy)
        {
            if (space.IsMoving)
                continue;
            (space.IsMoving, space.IsSlow) = (true, false);
            space.Memory.BeginBatch(space.Batch.AsSpan(0, space.BatchPages));
        }
        return advanced;
    }

    /// <summary>Files the pages of the batches that are done. Returns whether there were any.</summary>
    internal bool Finish(long nowNs)
    {
        int before = _busy.Count;
        for (int i = before - 1; i >= 0; i--)
        {
            AddressSpace space = _busy[i];
            if (!CanFile(space))
                continue;
            File(space, nowNs);
            space.Memory.EndBatch();
            Forget(space);
        }
        return _busy.Count < before;
    }

    /// <summary>A process's batch is over, or will never be.</summary>
    internal void Forget(AddressSpace space)
    {
        Moving -= space.BatchPages;
        (space.BatchPages, space.IsMoving, space.IsSlow) = (0, false, false);
        _busy.Remove(space);
    }

    /// <summary>Faults were let through, so eviction gets another try.</summary>
    internal void Unstick() => _keptSinceEviction = 0;

    // Others may have used the buffers of a slow process, and slots may have been lost.
    private bool CanFile(AddressSpace space) =>
        space.Memory.HasMoved && Math.Min(writer.Unused, slots.Free) >= space.BatchPages;

    // Pages that leave together get adjacent slots, and so can be written and fetched together.
    private void File(AddressSpace space, long nowNs)
    {
        Span<ulong> hashes = stackalloc ulong[IProcessMemory.BatchPagesMax];
        Span<int> slotless = stackalloc int[IProcessMemory.BatchPagesMax];
        int count = 0;
        for (int i = 0; i < space.BatchPages; i++)
        {
            if (TrySettle(space, i, out hashes[i]))
                continue;
            if (space.Table[space.Batch[i]].Slot is var own && slots.CanRewrite(own))
                WriteBack(space, i, own, hashes[i], nowNs);
            else
                slotless[count++] = i;
        }
        for (int done = 0; done < count; )
        {
            int slot = slots.Take(Math.Min(count - done, PageBlock.Pages), out int taken);
            for (; taken > 0; taken--, done++)
                WriteBack(space, slotless[done], slot++, hashes[slotless[done]], nowNs);
        }
    }

    // False: the page must be written.
    private bool TrySettle(AddressSpace space, int index, out ulong pageHash)
    {
        (PageTable table, long page) = (space.Table, space.Batch[index]);
        PageEntry entry = table[page];
        PageOutcome outcome = space.Memory.OutcomeOf(index);
        pageHash = 0;
        if (entry.Place != PagePlace.Moving)
            return true;
        if (outcome is not (PageOutcome.Missing or PageOutcome.Moved or PageOutcome.Copied))
        {
            _keptSinceEviction += outcome == PageOutcome.Busy ? 0 : 1;
            table[page] = entry.At(PagePlace.Resident).WithLives(outcome == PageOutcome.Busy ? 0 : KeptLives);
            return true;
        }
        _keptSinceEviction = 0;
        counts.Evictions++;
        room.Give(1);
        byte* image = space.Memory.ImageOf(index);
        pageHash = hash.Of(image);
        if (outcome == PageOutcome.Missing || pageHash == hash.OfZeros && IsZero(image))
        {
            table[page] = default;
            return true;
        }
        int slot = slots.Holds(entry.Slot, pageHash) ? entry.Slot : SlotOfRelative(space, page, pageHash);
        table.BlockOf(page)->WasDirty = slot == PageEntry.NoSlot && entry.Slot != PageEntry.NoSlot;
        if (slot != PageEntry.NoSlot)
            table[page] = entry.At(PagePlace.Remote).WithSlot(slot);
        return slot != PageEntry.NoSlot;
    }

    // A page that was local at a fork is stored once.
    private int SlotOfRelative(AddressSpace space, long page, ulong pageHash)
    {
        for (int i = 0; space.HasRelatives && i < Math.Min(space.Family.Count, RelativesMax); i++)
            if (space.Family[i].Table[page].Slot is var slot && slots.Holds(slot, pageHash))
                return slot;
        return PageEntry.NoSlot;
    }

    private void WriteBack(AddressSpace space, int index, int slot, ulong pageHash, long nowNs)
    {
        long page = space.Batch[index];
        space.Table[page] = space.Table[page].At(PagePlace.Remote).WithSlot(slot);
        writer.Add(slot, space.Memory.ImageOf(index), nowNs);
        // Relatives rely on the hash, and the process could have changed the image since.
        slots[slot].Hash = space.HasRelatives ? hash.Of(writer.ImageOf(slot)) : pageHash;
        counts.WriteBacks++;
    }

    private static bool IsZero(byte* image) =>
        !new ReadOnlySpan<byte>(image, Layout.PageSize).ContainsAnyExcept((byte)0);
}
