namespace Rum.Pager.Paging;

/// <summary>
/// Evicts pages of this process. A batch ends within its call, and a page that is being written keeps its room.
/// </summary>
/// <param name="batchPages">Eviction begins when so many pages of the reserve are missing.</param>
internal sealed unsafe class RegionEvictor(
    EvictorParts parts,
    int batchPages,
    PageRemover remover,
    IoGuard guard,
    Overdraft overdraft
) : BatchEvictor(parts)
{
    // Pages that are kept have so many turns while the hottest page grows cold.
    private const int KeptTurns = PageEntry.LivesMax / (KeptLives + 1) + 2;

    // What faults leave that bring one or two pages each.
    private const int RandomAppetite = 6;

    private long _cleanInRow;

    /// <summary>Whether this thread may call <see cref="EvictNow"/> for a writable region.</summary>
    internal bool CanEvictNow => guard.CanExamine;

    // The cache must not be exceeded, so all pages are tried.
    private protected override long KeptMax => KeptTurns * Room.Local;

    // With no room left, a clean page is quicker than an acknowledgment.
    private protected override int Expected => Room.Free > 0 ? Writer.Awaited : 0;

    private protected override bool CanBeginSoon => !IsStuck && (Writer.IsIdle || Writer.Awaited > 0);

    private protected override int DuePages => EvictsSingly ? 1 : Math.Min(batchPages, Room.Reserve);

    // Batches only save sends. A clean page can leave unnoticed while a random fault waits for its answer.
    private bool EvictsSingly => batchPages > 1 && _cleanInRow >= PageBlock.Pages && Appetite <= RandomAppetite;

    internal override bool TryBegin(bool isUrgent, long nowNs) => TryEvict(isUrgent && Room.Free <= 0, nowNs);

    /// <summary>Evicts pages until so many beyond the target are free, or will be soon.</summary>
    internal void Free(int pages, long nowNs)
    {
        (int appetite, Appetite) = (Appetite, Target + pages);
        Unstick();
        while (!IsStuck && TryEvict(isStarved: false, nowNs)) { }
        Appetite = appetite;
    }

    /// <summary>Evicts pages that exceed the cache, if that is due. Returns whether any have left.</summary>
    internal bool TryRepay(long nowNs)
    {
        if (nowNs < overdraft.NextNs)
            return false;
        Free(Math.Min(overdraft.Pages, Room.BatchPages), nowNs);
        return overdraft.TryRepay(Target, IsStuck, nowNs);
    }

    /// <summary>Evicts the first pages of the batch of an address space, which are moving and in one block.</summary>
    internal void EvictNow(AddressSpace space, int count, long nowNs)
    {
        guard.TryBegin(nowNs);
        Add(space, count, nowNs);
        EvictGuarded(nowNs);
    }

    private void Add(AddressSpace space, int count, long nowNs)
    {
        if (guard.IsNeeded && Region.Of(space) is { ReadOnly: false } region)
            guard.Add(region, space.Batch.AsSpan(0, count));
        else
            Evict(space, count, nowNs);
    }

    private void EvictGuarded(long nowNs)
    {
        foreach ((Region region, PageSet chosen, PageSet claimed) in guard.Blocks)
        {
            int count = 0;
            foreach (long page in chosen)
                region.Space.Batch[count++] = page;
            remover.Guarded = claimed;
            Evict(region.Space, count, nowNs);
        }

        remover.Guarded = null;
        guard.End();
    }

    private void Evict(AddressSpace space, int count, long nowNs)
    {
        space.Memory.BeginBatch(space.Batch.AsSpan(0, count));
        _cleanInRow = File(space, count, nowNs) > 0 ? 0 : _cleanInRow + count;
    }

    private bool TryEvict(bool isStarved, long nowNs)
    {
        if (Missing <= 0 || !guard.TryBegin(nowNs))
            return false;
        long local = Room.Local;
        bool hadTurn = Choose(isStarved, nowNs);
        EvictGuarded(nowNs);
        if (guard.HasRefused && Room.Local == local)
        {
            overdraft.Borrow((int)Missing + Room.BatchPages, nowNs);
            Unstick();
        }

        return hadTurn;
    }

    // Without the guard a batch costs nothing, so each block is one, and leaves at once.
    private bool Choose(bool isStarved, long nowNs)
    {
        int turns = 0,
            left = guard.IsNeeded ? Room.BatchPages : PageBlock.Pages;
        for (; turns < Math.Min(TurnsMax, IoGuard.BlocksMax) && left > 0 && Missing > 0; turns++)
        {
            PageBlock* block = Policy.Next(out EvictionPolicy.Turn turn);
            if (block == null)
                break;
            AddressSpace space = block->Space;
            int most = Math.Min(Room.BatchPages, Math.Min(PageBlock.Pages, Options.WritesPerSilo));
            most = EvictsSingly && !guard.IsNeeded ? (int)Math.Min(most, Missing) : most;
            if (guard.Pages > 0 && Writer.LeftFor(Backing.SiloOf(space, block->First)) < guard.Pages + most)
                break;
            if (!Writer.IsIdle && Backing.SiloOf(space, block->First) is var silo && Writer.LeftFor(silo) < most)
            {
                int writes = Writer.LeftFor(silo);
                if (Writer.AwaitedFrom(silo) > 0 ? writes < (most + 3) / 4 : writes == 0 && !isStarved)
                    break;
                most = writes > 0 ? writes : most;
            }

            int count = Policy.Take(block, turn, space.Batch.AsSpan(0, most));
            if (count > 0)
                Add(space, count, nowNs);
            left -= count;
        }

        return turns > 0;
    }
}
