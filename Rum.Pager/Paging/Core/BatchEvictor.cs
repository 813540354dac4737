namespace Rum.Pager.Paging;

/// <summary>
/// Has the address spaces give up the pages that the policy chooses, in batches and ahead of need, and writes back each
/// page that has changed.
/// </summary>
internal sealed unsafe class BatchEvictor(
    EvictionPolicy policy,
    CacheRoom room,
    Backing backing,
    PageWriter writer,
    PagerCounts counts,
    CoreOptions options
)
{
    // Bounds the time that faults wait for one step.
    private const int TurnsMax = 64;

    private const int KeptLives = 3;

    // What faults leave that bring one or two pages each.
    private const int RandomAppetite = 6;

    // Pages that are kept have so many turns while the hottest page grows cold.
    private const int KeptTurns = PageEntry.LivesMax / (KeptLives + 1) + 2;

    // Those that have a batch.
    private readonly List<AddressSpace> _busy = [];
    private long _keptSinceEviction;
    private long _cleanInRow;
    private int _appetite;

    // Pages that should leave although there is room; negative if a batch has taken more.
    private int _surplus;

    /// <summary>Pages in batches. Each may turn out to need a slot.</summary>
    internal int Moving { get; private set; }

    /// <summary>
    /// Whether no page can leave wherever the policy looks. A job then exceeds its cache; a process must try all pages.
    /// </summary>
    internal bool IsStuck =>
        _keptSinceEviction > (options.IsInProcess ? KeptTurns * room.Local : Math.Min(room.Local, 4096));

    /// <summary>Whether there is too little room for the faults to come.</summary>
    internal bool IsDue => Missing >= (EvictsSingly ? 1 : Math.Min(options.EvictionBatch, room.Reserve));

    /// <summary>How many pages it keeps free now.</summary>
    internal int Target => Math.Max(room.Reserve, _appetite);

    /// <summary>Whether room is on its way.</summary>
    internal bool ExpectsRoom =>
        backing.Free > 0 && (Expected > 0 || IsDue && (options.IsInProcess ? !IsBlocked : !writer.IsIdle));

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

    // Batches only save sends. A clean page can leave unnoticed while a random fault waits for its answer.
    private bool EvictsSingly =>
        options.EvictionBatch > 1 && _cleanInRow >= PageBlock.Pages && _appetite <= RandomAppetite;

    private bool IsBlocked => IsStuck || !writer.IsIdle && writer.Awaited == 0;

    private long Missing => Math.Max(Target - room.Free, _surplus) - Expected;

    // The room that batches and writes will free soon. With none left, a clean page is quicker than an acknowledgment.
    private int Expected
    {
        get
        {
            int pages = options.IsInProcess && room.Free > 0 ? writer.Awaited : 0;
            foreach (AddressSpace space in _busy)
                pages += space.IsSlow ? 0 : space.BatchPages;
            return pages;
        }
    }

    /// <summary>So many pages were wanted at once. For a while, there is room for a few more such fetches.</summary>
    internal void Expect(int pages) =>
        _appetite = (int)Math.Min(Math.Max(3 * pages, _appetite - _appetite / 32 - 1), room.Size / 16);

    /// <summary>Begins batches if it can. Returns whether any block has had its turn.</summary>
    /// <param name="isUrgent">Something waits, so it looks for clean pages behind those of a stalled silo.</param>
    internal bool TryBegin(bool isUrgent, long nowNs) =>
        options.IsInProcess ? TryEvict(isUrgent && room.Free <= 0, nowNs) : TryGather();

    /// <summary>Evicts pages of this process until so many beyond the target are free, or will be soon.</summary>
    internal void Free(int pages, long nowNs)
    {
        (int appetite, _appetite) = (_appetite, Target + pages);
        Unstick();
        while (!IsStuck && TryEvict(isStarved: false, nowNs)) { }
        _appetite = appetite;
    }

    /// <summary>Evicts the first pages of the batch of an address space in this process, which are moving.</summary>
    internal void EvictNow(AddressSpace space, int count, long nowNs)
    {
        space.Memory.BeginBatch(space.Batch.AsSpan(0, count));
        File(space, count, nowNs);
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
            File(space, space.BatchPages, nowNs);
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

    /// <summary>Has so many pages evicted although there is room, in place of those that were still to go.</summary>
    internal void Shed(int pages) => _surplus = Math.Min(_surplus, 0) + pages;

    /// <summary>Eviction gets another try.</summary>
    internal void Unstick() => _keptSinceEviction = 0;

    // In this process a batch costs nothing, so each block is one.
    private bool TryEvict(bool isStarved, long nowNs)
    {
        int turns = 0;
        for (int left = PageBlock.Pages; turns < TurnsMax && left > 0 && Missing > 0; turns++)
        {
            PageBlock* block = policy.Next(out EvictionPolicy.Turn turn);
            if (block == null)
                break;
            AddressSpace space = block->Space;
            int most = Math.Min(room.BatchPages, Math.Min(PageBlock.Pages, options.WritesPerSilo));
            most = EvictsSingly ? (int)Math.Min(most, Missing) : most;
            if (!writer.IsIdle && backing.SiloOf(space, block->First) is var silo && writer.LeftFor(silo) < most)
            {
                int writes = writer.LeftFor(silo);
                if (writer.AwaitedFrom(silo) > 0 ? writes < (most + 3) / 4 : writes == 0 && !isStarved)
                    break;
                most = writes > 0 ? writes : most;
            }

            int count = policy.Take(block, turn, space.Batch.AsSpan(0, most));
            if (count > 0)
                EvictNow(space, count, nowNs);
            left -= count;
        }

        return turns > 0;
    }

    // Another process is woken for each batch, so a batch has the pages of several blocks.
    private bool TryGather()
    {
        int wanted = Math.Min(room.BatchPages, backing.Free - Moving),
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
            if (space.IsOccupied)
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

    // Others may have used the writes of a slow process, and slots may have been lost.
    private bool CanFile(AddressSpace space) =>
        space.Memory.HasMoved && Math.Min(writer.Unused, backing.Free) >= space.BatchPages;

    private void File(AddressSpace space, int pages, long nowNs)
    {
        Span<(int Frame, ulong Hash)> images = stackalloc (int, ulong)[pages];
        int changed = 0;
        for (int i = 0; i < pages; i++)
        {
            if (TrySettle(space, i, out ulong hash, out int frame))
                continue;
            // Relatives rely on the hash, and the process could have changed the image since.
            images[changed] = (frame, space.HasRelatives ? options.Hash.Of(room.AddressOf(frame)) : hash);
            space.Batch[changed++] = space.Batch[i];
        }

        _cleanInRow = changed > 0 ? 0 : _cleanInRow + pages;
        if (changed > 0)
            WriteBack(space, images[..changed], nowNs);
        space.Memory.EndBatch();
    }

    private void WriteBack(AddressSpace space, ReadOnlySpan<(int Frame, ulong Hash)> images, long nowNs)
    {
        Span<int> slots = stackalloc int[images.Length];
        backing.Assign(space, space.Batch.AsSpan(0, images.Length), slots);
        int silo = backing.SiloOf(space, space.Batch[0]);
        for (int i = 0; i < images.Length; i++)
        {
            space.Table[space.Batch[i]] = space.Table[space.Batch[i]].At(PagePlace.Remote).WithSlot(slots[i]);
            writer.Add(slots[i], images[i].Frame, images[i].Hash, silo, nowNs);
        }

        counts.WriteBacks += images.Length;
    }

    // False: the page must be written from the frame.
    private bool TrySettle(AddressSpace space, int index, out ulong hash, out int frame)
    {
        (PageTable table, long page) = (space.Table, space.Batch[index]);
        PageEntry entry = table[page];
        PageOutcome outcome = space.Memory.OutcomeOf(index);
        (hash, frame) = (0, -1);
        if (entry.Place != PagePlace.Moving)
            return true;
        if (outcome is < PageOutcome.Missing or > PageOutcome.Unchanged)
        {
            _keptSinceEviction += outcome == PageOutcome.Busy ? 0 : 1;
            table[page] = entry.At(PagePlace.Resident).WithLives(outcome == PageOutcome.Busy ? 0 : KeptLives);
            return true;
        }

        _keptSinceEviction = 0;
        _surplus = Math.Max(_surplus - 1, -IProcessMemory.BatchPagesMax);
        counts.Evictions++;
        room.Left(1);
        int slot = outcome == PageOutcome.Unchanged ? entry.Slot : PageEntry.NoSlot;
        bool isStored = outcome is PageOutcome.Missing or PageOutcome.Unchanged;
        if (!isStored)
        {
            byte* image = space.Memory.ImageOf(index);
            // A page without a slot is nearly always written, so one pass hashes it and copies it from its process.
            if (space.Memory.HashOf(index) is { } known)
                hash = known;
            else if (!options.IsInProcess && entry.Slot == PageEntry.NoSlot)
                hash = options.Hash.Copy(room.AddressOf(frame = room.TakeFrames(1, out _)), image);
            else
                hash = options.Hash.Of(image);
            isStored = backing.IsStored(space, page, hash, writer.IsZero(image, hash), out slot);
            if (isStored && frame >= 0)
                room.GiveFrame(frame);
            else if (!isStored && frame < 0)
                frame = room.Keep(image);
        }

        PageBlock* block = table.BlockOf(page);
        policy.Evicted(entry, block, isBlank: isStored && slot == PageEntry.NoSlot);
        block->WasDirty = !isStored && entry.Slot != PageEntry.NoSlot;
        if (isStored)
            table[page] =
                slot == PageEntry.NoSlot ? default : entry.At(PagePlace.Remote).WithSlot(backing.AtRest(slot));
        return isStored;
    }
}
