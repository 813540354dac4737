using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>Evicts pages of a job's processes. Their movers take each batch away while the pager goes on.</summary>
internal sealed unsafe class JobEvictor(EvictorParts parts) : BatchEvictor(parts)
{
    // Those that have a batch.
    private readonly List<AddressSpace> _busy = [];

    // A batch has just ended, or blocks have had their turns, so the next step tries for a batch.
    private bool _goesOn;

    // Room comes in large batches, and waiting for one costs less than many small fetches.
    internal override bool IsWorthAwaiting => ExpectsRoom;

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

    // A job that is stuck exceeds its cache, so it need not try all pages.
    private protected override long KeptMax => Math.Min(Room.Local, 4096);

    private protected override int Expected
    {
        get
        {
            int pages = 0;
            foreach (AddressSpace space in _busy)
                pages += space.IsSlow ? 0 : space.BatchPages;
            return pages;
        }
    }

    private protected override bool CanBeginSoon => !Writer.IsIdle || _goesOn && !IsStuck;

    /// <summary>Files the pages of the batches that are done. Returns whether there were any.</summary>
    internal bool Finish(long nowNs)
    {
        int before = _busy.Count;
        for (int i = before - 1; i >= 0; i--)
        {
            AddressSpace space = _busy[i];
            if (!CanFile(space))
                continue;
            File(space, space.BatchPages, nowNs);
            Forget(space);
            _goesOn = true;
        }

        return _busy.Count < before;
    }

    internal override void Forget(AddressSpace space)
    {
        Moving -= space.BatchPages;
        (space.BatchPages, space.IsMoving, space.IsSlow) = (0, false, false);
        _busy.Remove(space);
    }

    // A mover is woken for each batch, so a batch has the pages of several blocks.
    internal override bool TryBegin(bool isUrgent, long nowNs)
    {
        _goesOn = false;
        int wanted = Math.Min(Room.BatchPages, Backing.Free - Moving),
            turns = 0;
        if (Writer.Unused - Expected < wanted)
            return false;
        bool advanced = false;
        // A block that would have to be split waits for the next batch.
        for (int least = wanted > PageBlock.Pages ? PageBlock.Pages - 2 : 1; wanted >= least && turns++ < TurnsMax; )
        {
            PageBlock* block = Policy.Next(out EvictionPolicy.Turn turn);
            if (block == null)
                break;
            AddressSpace space = block->Space;
            if (space.IsOccupied)
            {
                // That takes a moment. Passing the process by would put all the pressure on the others.
                if (!space.IsSlow)
                    break;
                Policy.Skip(block);
                continue;
            }

            int count = Policy.Take(block, turn, space.Batch.AsSpan(space.BatchPages, wanted));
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

        return _goesOn = advanced;
    }

    // A page without a slot is nearly always written, so one pass hashes it and copies it from its process.
    private protected override ulong HashImage(byte* image, PageEntry entry, ref int frame) =>
        entry.Slot == PageEntry.NoSlot
            ? Options.Hash.Copy(Room.AddressOf(frame = Room.TakeFrames(1, out _)), image)
            : Options.Hash.Of(image);

    // Others may have used the writes of a slow process, and slots may have been lost.
    private bool CanFile(AddressSpace space) =>
        space.Memory.HasMoved && Math.Min(Writer.Unused, Backing.Free) >= space.BatchPages;
}
