using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Linux;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>
/// The pages of one silo and the rules by which a replica takes a write. Slots are immutable: a write fills a fresh
/// slot and swaps it in, so that whoever still sends the old one sends a whole page. All tables are native memory of
/// fixed reserved size; after construction nothing is
/// allocated on the managed heap. Owned by one thread.
/// </summary>
public sealed unsafe partial class PagePool : IDisposable
{
    private readonly SlotArena _arena;
    private readonly PageTables _tables;
    private readonly SlotStore _slots;
    private readonly SegmentIndex _segments;
    private readonly ExtentIndex _extents;
    private readonly DroppedTables _dropped;
    private readonly PoolCut _cut;
    private readonly StoredPages _pages;
    private readonly PoolLists _lists;
    private readonly UnlevelLists _unlevel;
    private readonly bool _forgetsTrims;
    private readonly bool _forgetsTokens;
    private readonly bool _trustsTheLast;
    private bool _disposed;

    /// <summary>Reserves address space for everything.</summary>
    public PagePool(PagePoolOptions options)
    {
        Invariant.Check(sizeof(PageEntry) * WindowLayout.PagesPerLeaf == WindowLayout.LeafBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(options.CapacityBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(options.SegmentsMax);
        ArgumentOutOfRangeException.ThrowIfNegative(options.ExtentsMax);
        _forgetsTrims = options.Defect == ReplicaDefect.TrimForgetsItsVersion;
        _trustsTheLast = options.Defect == ReplicaDefect.TrustsTheLastPage;
        _forgetsTokens = options.Defect == ReplicaDefect.LearnerTakesNoToken;
        int reserveSlots = Math.Max(1, options.ReserveFrames);
        CapacityPages = options.CapacityBytes >> Layout.PageShift;
        SparsePagesMax = CapacityPages;
        // Each page may be the only one of its segment.
        int recordsMax = (int)Math.Min(CapacityPages, 1 << 28);
        int segmentMax = options.SegmentsMax > 0 ? options.SegmentsMax : Math.Max(1 << 16, recordsMax);
        int extentMax = options.ExtentsMax > 0 ? options.ExtentsMax : Math.Max(1 << 18, recordsMax);
        long tableSlots = PageTables.SlotsFor(CapacityPages + reserveSlots);
        Window = options.DirectReads
            ? OpenWindow(SlotArena.SlotsFor(CapacityPages + reserveSlots), extentMax, tableSlots)
            : null;
        _arena = new SlotArena(CapacityPages + reserveSlots, Window?.Slots, options.WarmsAhead);
        _tables = new PageTables(tableSlots, Window?.Tables);
        _slots = new SlotStore(_arena, reserveSlots);
        _segments = new SegmentIndex(segmentMax);
        _extents = new ExtentIndex(extentMax);
        _dropped = new DroppedTables(_slots, _tables, extentMax);
        _cut = new PoolCut(_slots, _extents, _tables, keepsNothing: options.Defect == ReplicaDefect.CutKeepsNothing);
        _pages = new StoredPages(_slots, _extents, _dropped, _cut, _tables, Window);
        _lists = new PoolLists(_segments, _extents, _tables);
        _unlevel = new UnlevelLists(_segments, _extents, _tables);
    }

    /// <inheritdoc cref="DroppedTables.Produced"/>
    public long GarbageProduced => _dropped.Produced;

    /// <inheritdoc cref="DroppedTables.Collected"/>
    public long GarbageCollected => _dropped.Collected;

    /// <summary>For those who receive into the pool's memory and send from it.</summary>
    internal SlotStore Slots => _slots;

    /// <summary>Where clients of this host read pages without asking; null: nowhere.</summary>
    public PageWindow? Window { get; }

    /// <summary>Why there is no <see cref="Window"/> though one was wanted; null: there is one, or none was.</summary>
    public string? WhyNoWindow { get; private set; }

    /// <summary>Pages that may be charged.</summary>
    public long CapacityPages { get; }

    /// <summary>
    /// How many pages sparse segments may hold: the capacity less what is charged. The owner of the ledger sets it as
    /// charges change. Lowering it below what is stored takes nothing away.
    /// </summary>
    public long SparsePagesMax { get; set; }

    /// <summary>A second limit, which the silo can have raised up to <see cref="SparsePagesMax"/>.</summary>
    internal SparseLimit Reservation { get; } = new();

    /// <summary>What sparse segments take, their page tables included.</summary>
    internal long SparsePagesTaken => _pages.SparsePagesTaken;

    /// <summary>
    /// Whether a sparse page that finds no capacity now will find some when the reservation has grown.
    /// </summary>
    internal bool AwaitsReservation => SparsePagesTaken < SparsePagesMax && Reservation.IsReached(SparsePagesTaken);

    /// <summary>Whether a learner takes over no tokens: a defect for tests.</summary>
    internal bool ForgetsTokens => _forgetsTokens;

    /// <summary>What is held now.</summary>
    public PagePoolStatistics Statistics =>
        new(
            _pages.Count,
            _pages.SparseCount,
            _slots.Available + _slots.Held,
            _arena.Slots,
            _arena.ResidentBytes + _tables.ResidentBytes,
            _tables.Bytes,
            _segments.Live,
            _extents.Count,
            _arena.HugePages
        )
        {
            RecordBytes =
                (_segments.End * (long)sizeof(ReplicaSegment))
                + (_extents.End * (long)(sizeof(ExtentRecord) + (Window == null ? 0 : sizeof(WindowRecord)))),
        };

    /// <summary>
    /// Does a bounded piece of the work that was put off (freeing dropped pages and, where
    /// <paramref name="givesBack"/>, giving memory back). False: there is none.
    /// </summary>
    public bool DoChores(bool givesBack = true)
    {
        if (_slots.Holds)
            return false;
        return _dropped.Collect() || _cut.ThawOne() || (givesBack && (_arena.GiveBack() || _tables.GiveBack()));
    }

    /// <summary>Whether there is memory to give back.</summary>
    internal bool HasIdleMemory => _arena.HasManyIdle || _tables.HasManyIdle;

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        Window?.Hide();
        _extents.Dispose();
        _segments.Dispose();
        _dropped.Dispose();
        _slots.Dispose();
        _tables.Dispose();
        _arena.Dispose();
        Window?.Dispose();
    }

    /// <summary>A slot to fill, or 0 when there is none.</summary>
    internal uint TakeSlot()
    {
        uint slot = _slots.Take();
        // Where a driver may still hold pointers what falls free is free only after this step; the sender asks again.
        for (int tries = 0; slot == 0 && tries < 8 && _cut.GiveUp(); tries++)
            slot = _slots.Take();
        return slot;
    }

    private PageWindow? OpenWindow(long slots, int extents, long tableSlots)
    {
        try
        {
            return new PageWindow(slots, extents, tableSlots);
        }
        catch (ErrnoException e)
        {
            WhyNoWindow = e.Message;
            return null;
        }
    }
}
