namespace Rum.Pager.Paging;

/// <summary>
/// Has the address spaces give up the pages that the policy chooses, in batches and ahead of need, and writes back each
/// page that has changed.
/// </summary>
internal abstract unsafe class BatchEvictor(EvictorParts parts)
{
    // Bounds the time that faults wait for one step.
    private protected const int TurnsMax = 64;

    private protected const int KeptLives = 3;

    private readonly PagerCounts _counts = parts.Counts;
    private readonly ProbeImages _probes = parts.Probes;
    private long _keptSinceEviction;

    // Pages that should leave although there is room; negative if a batch has taken more.
    private int _surplus;

    /// <summary>Pages in batches. Each may turn out to need a slot.</summary>
    internal int Moving { get; private protected set; }

    /// <summary>Whether no page can leave wherever the policy looks.</summary>
    internal bool IsStuck => _keptSinceEviction > KeptMax;

    /// <summary>Whether there is too little room for the faults to come.</summary>
    internal bool IsDue => Missing >= DuePages;

    /// <summary>How many pages it keeps free now.</summary>
    internal int Target => Math.Max(Room.Reserve, Appetite);

    /// <summary>Whether room is on its way.</summary>
    internal bool ExpectsRoom => Backing.Free > 0 && (Expected > 0 || IsDue && CanBeginSoon);

    /// <summary>Whether a fault should wait for that room, instead of bringing fewer pages.</summary>
    internal virtual bool IsWorthAwaiting => false;

    private protected EvictionPolicy Policy { get; } = parts.Policy;

    private protected CacheRoom Room { get; } = parts.Room;

    private protected Backing Backing { get; } = parts.Backing;

    private protected PageWriter Writer { get; } = parts.Writer;

    private protected CoreOptions Options { get; } = parts.Options;

    /// <summary>The pages that the next few fetches are expected to bring.</summary>
    private protected int Appetite { get; set; }

    /// <summary>It is stuck when more pages in a row could not leave.</summary>
    private protected abstract long KeptMax { get; }

    /// <summary>The room that batches and writes will free soon.</summary>
    private protected abstract int Expected { get; }

    /// <summary>Whether a batch that is due will begin without outside help.</summary>
    private protected abstract bool CanBeginSoon { get; }

    /// <summary>Eviction begins when so many pages are missing.</summary>
    private protected virtual int DuePages => 1;

    private protected long Missing => Math.Max(Target - Room.Free, _surplus) - Expected;

    /// <summary>So many pages were wanted at once. For a while, there is room for a few more such fetches.</summary>
    internal void Expect(int pages) =>
        Appetite = (int)Math.Min(Math.Max(3 * pages, Appetite - Appetite / 32 - 1), Room.Size / 16);

    /// <summary>Begins batches if it can. Returns whether any block has had its turn.</summary>
    /// <param name="isUrgent">Something waits, so it looks for clean pages behind those of a stalled silo.</param>
    internal abstract bool TryBegin(bool isUrgent, long nowNs);

    /// <summary>The batch of an address space is over, or will never be.</summary>
    internal virtual void Forget(AddressSpace space) { }

    /// <summary>Has so many pages evicted although there is room, in place of those that were still to go.</summary>
    internal void Shed(int pages) => _surplus = Math.Min(_surplus, 0) + pages;

    /// <summary>Eviction gets another try.</summary>
    internal void Unstick() => _keptSinceEviction = 0;

    /// <summary>Hashes the image of an evicted page. It may also copy it to a frame; otherwise that stays -1.</summary>
    private protected virtual ulong HashImage(byte* image, PageEntry entry, ref int frame) => Options.Hash.Of(image);

    /// <summary>Enters a batch's outcomes in its table, writes the changed pages, and returns their number.</summary>
    private protected int File(AddressSpace space, int pages, long nowNs)
    {
        Span<(int Frame, ulong Hash)> images = stackalloc (int, ulong)[pages];
        int changed = 0;
        for (int i = 0; i < pages; i++)
        {
            if (TrySettle(space, i, out ulong hash, out int frame))
                continue;
            // Relatives rely on the hash, and the process could have changed the image since.
            images[changed] = (frame, space.HasRelatives ? Options.Hash.Of(Room.AddressOf(frame)) : hash);
            space.Batch[changed++] = space.Batch[i];
        }

        if (changed > 0)
            WriteBack(space, images[..changed], nowNs);
        space.Memory.EndBatch();
        return changed;
    }

    private void WriteBack(AddressSpace space, ReadOnlySpan<(int Frame, ulong Hash)> images, long nowNs)
    {
        Span<int> slots = stackalloc int[images.Length];
        Backing.Assign(space, space.Batch.AsSpan(0, images.Length), slots);
        int silo = Backing.SiloOf(space, space.Batch[0]);
        for (int i = 0; i < images.Length; i++)
        {
            space.Table[space.Batch[i]] = space.Table[space.Batch[i]].At(PagePlace.Remote).WithSlot(slots[i]);
            Writer.Add(slots[i], images[i].Frame, images[i].Hash, silo, nowNs);
        }

        _counts.WriteBacks += images.Length;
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
        _counts.Evictions++;
        Room.Left(1);
        int slot = outcome == PageOutcome.Unchanged ? entry.Slot : PageEntry.NoSlot;
        bool isStored = outcome is PageOutcome.Missing or PageOutcome.Unchanged;
        PageBlock* block = table.BlockOf(page);
        if (!isStored)
        {
            byte* image = space.Memory.ImageOf(index);
            if (block->IsProbe(page))
                _probes.Add(image);
            hash = space.Memory.HashOf(index) ?? HashImage(image, entry, ref frame);
            isStored = Backing.IsStored(space, page, hash, Writer.IsZero(image, hash), out slot);
            if (isStored && frame >= 0)
                Room.GiveFrame(frame);
            else if (!isStored && frame < 0)
                frame = Room.Keep(image);
        }

        Policy.Evicted(entry, block, isBlank: isStored && slot == PageEntry.NoSlot);
        block->WasDirty = !isStored && entry.Slot != PageEntry.NoSlot;
        if (isStored)
            table[page] =
                slot == PageEntry.NoSlot ? default : entry.At(PagePlace.Remote).WithSlot(Backing.AtRest(slot));
        return isStored;
    }
}

/// <summary>The parts of a <see cref="PagerCore"/> that its evictor uses.</summary>
internal sealed record EvictorParts(
    EvictionPolicy Policy,
    CacheRoom Room,
    Backing Backing,
    PageWriter Writer,
    ProbeImages Probes,
    PagerCounts Counts,
    CoreOptions Options
);
