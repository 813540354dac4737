namespace Rum.Pager.Paging;

/// <summary>
/// Evicts pages of this process. A batch ends within its call, and a page that is being written keeps its room.
/// </summary>
/// <param name="batchPages">Eviction begins when so many pages of the reserve are missing.</param>
internal sealed unsafe class RegionEvictor(EvictorParts parts, int batchPages) : BatchEvictor(parts)
{
    // Pages that are kept have so many turns while the hottest page grows cold.
    private const int KeptTurns = PageEntry.LivesMax / (KeptLives + 1) + 2;

    // What faults leave that bring one or two pages each.
    private const int RandomAppetite = 6;

    private long _cleanInRow;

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

    /// <summary>Evicts the first pages of the batch of an address space, which are moving.</summary>
    internal void EvictNow(AddressSpace space, int count, long nowNs)
    {
        space.Memory.BeginBatch(space.Batch.AsSpan(0, count));
        _cleanInRow = File(space, count, nowNs) > 0 ? 0 : _cleanInRow + count;
    }

    // A batch costs nothing, so each block is one.
    private bool TryEvict(bool isStarved, long nowNs)
    {
        int turns = 0;
        for (int left = PageBlock.Pages; turns < TurnsMax && left > 0 && Missing > 0; turns++)
        {
            PageBlock* block = Policy.Next(out EvictionPolicy.Turn turn);
            if (block == null)
                break;
            AddressSpace space = block->Space;
            int most = Math.Min(Room.BatchPages, Math.Min(PageBlock.Pages, Options.WritesPerSilo));
            most = EvictsSingly ? (int)Math.Min(most, Missing) : most;
            if (!Writer.IsIdle && Backing.SiloOf(space, block->First) is var silo && Writer.LeftFor(silo) < most)
            {
                int writes = Writer.LeftFor(silo);
                if (Writer.AwaitedFrom(silo) > 0 ? writes < (most + 3) / 4 : writes == 0 && !isStarved)
                    break;
                most = writes > 0 ? writes : most;
            }

            int count = Policy.Take(block, turn, space.Batch.AsSpan(0, most));
            if (count > 0)
                EvictNow(space, count, nowNs);
            left -= count;
        }

        return turns > 0;
    }
}
