using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>
/// Chooses the pages that leave. The pager sees faults but no hits, so it evicts one page of a block early, as a probe.
/// A fault on the probe shows that the block is in use. Otherwise the block reaches the head of the main queue, and its
/// cold pages leave together. A page that faulted survives more such turns if it had been away only briefly.
/// </summary>
/// <remarks>
/// A block that a scan has passed leaves first if the time between its uses is much longer than the oldest block has
/// been idle, as in LIRS, but not before its <see cref="ScanStay"/> is over. A loop that is larger than the cache thus
/// keeps a fixed part, and a new working set still replaces an old one. Time is counted in pages that became local.
/// </remarks>
internal sealed unsafe class EvictionPolicy(BlockQueues queues, CacheRoom room)
{
    // A block stays in the recent queue for this part of the cache, or for twice as long if it may leave from there.
    // In a tight cache it stays half as long.
    private const int RecentPart = 128;

    // A probe costs about as much as fetching this many pages in a run.
    private const int ProbedPagesMin = 16;

    private const int ClusterLives = 1,
        FilledLives = 2,
        ProbeLives = 1;

    // A page that faults after an absence of so many ticks gets one life, and after half as many two.
    private const int TicksPerLife = 56;

    // Each probe in a row that faults doubles the turns until the next, so many times.
    private const int HitsMax = 4;

    // Evictions are dated in ticks.
    private const int TicksPerCache = EvictionRegret.TicksPerCache;

    // A fault on a page that returns within so many ticks gives its block a whole round of the queue.
    private const int RequeueTicks = 40;

    // After a long time without evictions the recent queue is long, and probes alone make little room.
    private const int ProbesInRowMax = 32;

    // Aging a whole large cache takes seconds. After so many turns without an eviction, one more life counts as cold.
    private const int FruitlessTurnsPerLife = 2048;

    // Of the pages that fault in a predictable order, one in so many stays for long, and the others pass through.
    private const int LoopKeptEvery = 8;

    // Such a loop is taken to go on for so many faults. Those that were not predicted stay for long too.
    private const int LoopFaults = 8;

    private readonly ScanStay _scanStay = new(room);
    private readonly PagePicker _picker = new();
    private int _looped,
        _loopFaults;
    private int _fruitlessTurns;
    private long _tickPart;

    // A page that never left has tick 0.
    private int _tick = 2 * TicksPerCache;
    private int _probesInRow;

    /// <summary>What happens to a block.</summary>
    internal enum Turn
    {
        Probe,
        Evict,
    }

    internal EvictionRegret Regret { get; } = new(room);

    internal NeighborUse Neighbors { get; } = new();

    /// <summary>Whether pages have lately faulted in an order that repeats.</summary>
    internal bool Loops => _loopFaults > 0;

    internal long CachePages => room.Size;

    /// <summary>Pages of zeros that have left. Their tables keep no trace of them.</summary>
    internal long BlankEvictions { get; private set; }

    internal RefaultDistances Distances { get; } = new(room);

    /// <summary>The block whose turn it is; null if no page is resident.</summary>
    internal PageBlock* Next(out Turn turn)
    {
        PageBlock* recent = queues.OldestRecent,
            oldest = queues.OldestMain;
        turn = Turn.Evict;
        if (queues.OldestUnwanted != null)
            return queues.OldestUnwanted;
        if (recent == null || oldest == null)
        {
            turn = oldest == null ? Turn.Probe : Turn.Evict;
            return oldest == null ? recent : oldest;
        }
        long age = queues.Now - recent->QueuedAt,
            stay = room.Size / RecentPart / Math.Min(Regret.Tightness, 2);
        if (recent->Period > 0)
            stay = Math.Max(stay, _scanStay.Time);
        if (age <= stay)
            return oldest;
        // Writing a block makes its eviction twice as expensive.
        if (
            _scanStay.LetsLeave(age, queues.Now, Regret.IsTight)
            && recent->Period * (recent->WasDirty ? 1L : 2L)
                > Math.Max(queues.Now - oldest->QueuedAt, (queues.Now - oldest->UsedAt) / 2)
        )
            return recent;
        if (_probesInRow >= ProbesInRowMax || recent->Period > 0 && age <= 2 * stay)
            return oldest;
        turn = Turn.Probe;
        return recent;
    }

    /// <summary>
    /// Marks the pages that leave in a block's turn as moving, and returns their number. If they do not all fit, it
    /// stays the block's turn.
    /// </summary>
    internal int Take(PageBlock* block, Turn turn, Span<long> victims)
    {
        PageTable table = block->Space.Table;
        ulong resident = block->Resident,
            cold = 0;
        int count = 0,
            coldLives = _fruitlessTurns++ / FruitlessTurnsPerLife;
        _probesInRow = turn == Turn.Probe ? _probesInRow + 1 : 0;
        foreach (long page in new PageSet(block->First, turn == Turn.Evict ? resident : 0))
        {
            if (table[page].Lives > coldLives)
                continue;
            if (count == victims.Length)
                return count;
            Leave(table, victims[count++] = page, _tick);
            resident &= ~(1UL << (int)page);
            (block->Order, block->Probe, block->Hits) = (0, 0, 0);
            Neighbors.Evicted(block);
            block->LeftEarly = block == queues.OldestRecent;
        }
        foreach (long page in new PageSet(block->First, resident))
        {
            if (turn == Turn.Evict)
                table[page] = table[page].WithLives(table[page].Lives - 1);
            cold |= table[page].IsCold ? 1UL << (int)page : 0;
        }
        if (BitOperations.PopCount(cold) >= ProbedPagesMin && count < victims.Length)
            Leave(table, victims[count++] = ChooseProbe(block, cold), _tick - TicksPerCache);
        if (resident == 0)
            PageBlock.Unlink(block);
        else
            queues.MoveToMain(block);
        return count;
    }

    /// <summary>A block cannot take its turn now.</summary>
    internal void Skip(PageBlock* block) => queues.MoveToMain(block);

    /// <summary>A remote page has faulted outside any scan, and the others of the set come with it.</summary>
    /// <param name="continues">They follow the last fetch, so they are probably used only once.</param>
    internal void Demanded(PageTable table, long page, PageSet pages, bool continues)
    {
        PageEntry entry = table[page];
        PageBlock* block = table.BlockOf(page);
        int away = AgeOf(entry.Tick);
        Regret.Faulted(away);
        _scanStay.Faulted(away, block->LeftEarly);
        foreach (long other in pages)
            table[other] = table[other].WithLives(continues ? 0 : ClusterLives);
        int lives = Loops ? PageEntry.LivesMax : Math.Clamp(TicksPerLife / (away + 1), 1, PageEntry.LivesMax);
        (table[page], _loopFaults) = (entry.WithLives(lives), Math.Max(_loopFaults - 1, 0));
        (block->UsedAt, block->Period) = (queues.Now, 0);
        if (block->Next == null || away < RequeueTicks)
            queues.MoveToMain(block);
    }

    /// <summary>Pages come in an order that repeats. Only a fixed part of such a loop can have hits.</summary>
    internal void Predicted(PageTable table, PageSet pages)
    {
        _loopFaults = LoopFaults;
        Keep(table, pages, ++_looped % LoopKeptEvery == 0 ? PageEntry.LivesMax : 0);
    }

    /// <summary>The program has announced its use of remote pages, so the last must not displace the first.</summary>
    internal void Announced(PageTable table, PageSet pages) => Keep(table, pages, PageEntry.LivesMax);

    /// <summary>The program will not need a range soon, so its resident pages leave before all others.</summary>
    internal void Unwanted(PageTable table, long first, long end)
    {
        for (long page = table.NextLocal(first, end); page < end; page = table.NextLocal(page + 1, end))
        {
            if (table[page].Place != PagePlace.Resident)
                continue;
            table[page] = table[page].WithLives(0);
            queues.MoveToUnwanted(table.BlockOf(page));
        }
    }

    /// <summary>New pages were filled outside any scan.</summary>
    internal void Filled(PageTable table, PageSet pages) => Keep(table, pages, FilledLives);

    /// <summary>A block's probe has faulted. Outside a scan, the other pages would have come singly too.</summary>
    internal void ProbeFaulted(PageBlock* block, bool byScan)
    {
        PageTable table = block->Space.Table;
        ulong pages = block->Resident | 1UL << (block->Probe - 1);
        int lives = Math.Min(ProbeLives << block->Hits, PageEntry.LivesMax);
        foreach (long page in new PageSet(block->First, byScan ? 0 : pages))
            table[page] = table[page].WithLives(Math.Max(table[page].Lives, lives));
        block->Hits = (byte)(byScan ? 0 : Math.Min(block->Hits + 1, HitsMax));
        ScanReached(block, fetched: 0);
        if (byScan)
            ScanPassed(block);
    }

    /// <summary>A scan is about to use a block, and fetches so many of its pages.</summary>
    internal void ScanReached(PageBlock* block, int fetched)
    {
        uint before = block->Period;
        block->Period = fetched < ProbedPagesMin ? 0 : (uint)Math.Min(queues.Now - block->UsedAt, uint.MaxValue);
        if (block->Period > 0)
            _scanStay.Scanned(block->Period, before, queues.Now);
        (block->UsedAt, block->Probe, block->Withheld) = (queues.Now, 0, 0);
        queues.MoveToMain(block);
    }

    internal void ScanPassed(PageBlock* block) => queues.MoveToRecent(block);

    /// <summary>A page that was taken has left. If it had only zeros, its entry is blank again.</summary>
    internal void Evicted(PageEntry entry, PageBlock* block, bool isBlank)
    {
        if (isBlank)
            (block->ZerosTick, BlankEvictions) = ((ushort)entry.Tick, BlankEvictions + 1);
        else
            Distances.Left(AgeOf(entry.Tick));
    }

    /// <summary>A page with this entry has been fetched or filled.</summary>
    /// <param name="waitedNs">The time of its fault; null if it had none.</param>
    internal void Arrived(PageEntry entry, PageBlock* block, long? waitedNs)
    {
        int tick = entry.Slot == PageEntry.NoSlot ? block->ZerosTick : entry.Tick;
        if (entry.Tick != 0)
            Distances.Returned(AgeOf(entry.Tick));
        if (waitedNs is { } ns && tick != 0)
            Distances.Faulted(AgeOf(tick), byScan: block->Period > 0, ns);
    }

    private int AgeOf(int tick) => (_tick - tick) & PageEntry.TickMask;

    private void Keep(PageTable table, PageSet pages, int lives)
    {
        foreach (long page in pages)
            table[page] = table[page].WithLives(lives);
        PageBlock* block = table.MakeBlock(pages.First);
        block->Period = 0;
        if (block->Next == null)
            queues.MoveToMain(block);
    }

    private long ChooseProbe(PageBlock* block, ulong cold)
    {
        int offset = _picker.Pick(cold);
        block->Probe = (byte)(offset + 1);
        return block->First + offset;
    }

    private void Leave(PageTable table, long page, int tick)
    {
        table[page] = table[page].At(PagePlace.Moving).WithLives(0).WithTick(tick);
        _fruitlessTurns = 0;
        if ((_tickPart += TicksPerCache) < room.Size)
            return;
        (_tickPart, _tick) = (0, _tick + 1);
        Distances.Tick();
        Regret.Tick();
        _scanStay.Tick();
        Neighbors.Tick();
    }
}
