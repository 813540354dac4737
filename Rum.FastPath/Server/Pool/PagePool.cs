using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Memory;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>
/// The pages of one engine of a silo, with their segments, limits and snapshots. All tables are native memory of fixed
/// reserved size; after construction nothing is allocated on the managed heap. Owned by one thread.
/// </summary>
internal sealed unsafe partial class PagePool : IDisposable
{
    // So many sparse pages may pass a limit for each engine; the reserve has room for them.
    private const int AdmittedUnseenMax = 16;

    private readonly PoolMemory _memory;
    private readonly PageTables _tables;
    private readonly SlotStore _slots;
    private readonly SegmentIndex _segments;
    private readonly PageIndex _index;
    private readonly DroppedTables _dropped;
    private readonly PoolCut _cut;
    private readonly PageStore _store;
    private readonly PoolLists _lists;
    private readonly UnlevelLists _unlevel;
    private readonly bool _forgetsTrims;
    private readonly bool _forgetsTokens;

    // Of the other engines. Their counts are read without a lock, and rarely.
    private readonly PagePool[] _pools;
    private long _othersSparse;
    private int _admittedUnseen;
    private volatile bool _mustGiveUpCut;
    private bool _disposed;

    // Other engines were asked for their kept pages in this poll, and may have freed them already.
    private bool _askedOthers;

    /// <summary>Reserves address space for everything.</summary>
    public PagePool(PagePoolOptions options)
        : this(options, first: null, engine: 0) { }

    private PagePool(PagePoolOptions options, PagePool? first, int engine)
    {
        Invariant.Check(sizeof(PageEntry) * WindowLayout.PagesPerLeaf == WindowLayout.LeafBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(options.CapacityBytes);
        ArgumentOutOfRangeException.ThrowIfNegative(options.SegmentsMax);
        ArgumentOutOfRangeException.ThrowIfNegative(options.ExtentsMax);
        _forgetsTrims = options.Defect == ReplicaDefect.TrimForgetsItsVersion;
        _forgetsTokens = options.Defect == ReplicaDefect.LearnerTakesNoToken;
        int reserveSlots = Math.Max(1, options.ReserveFrames),
            engines = options.Engines;
        Place = new EnginePlace(engine, engines);
        CapacityPages = options.CapacityBytes >> Layout.PageShift;
        SparsePagesMax = CapacityPages;
        // Each page may be the only one of its segment. A list's cursor has an extent's index below its engine.
        int recordsMax = (int)Math.Min(CapacityPages, 1 << 28),
            ownMax = engines == 1 ? recordsMax : Math.Min(2 * (recordsMax / engines), 1 << 24);
        int segmentMax = options.SegmentsMax > 0 ? options.SegmentsMax : Math.Max(1 << 16, recordsMax);
        int extentMax = options.ExtentsMax > 0 ? options.ExtentsMax : Math.Max(1 << 18, ownMax);
        long slots = CapacityPages + ((long)engines * reserveSlots);
        _memory = first?._memory
            ?? CacheLines.Apart(() =>
                new PoolMemory(
                    slots,
                    engines * extentMax,
                    engines,
                    options.DirectReads,
                    options.WarmsAhead,
                    options.Nodes
                )
            );
        int node = options.Nodes?[engine] ?? -1;
        _tables = new PageTables(new SlotCache(_memory.Tables, isShared: engines > 1, node));
        // The others may hold up to half of their reserves.
        _slots = new SlotStore(
            new SlotCache(_memory.Pages, isShared: engines > 1, node),
            reserveSlots,
            (engines + 1) * reserveSlots / 2
        );
        _segments = new SegmentIndex(segmentMax);
        _index = new PageIndex(extentMax, _segments, _tables.Start, _slots.Address(1));
        _dropped = new DroppedTables(_slots, _tables, extentMax);
        Kept = new KeptPages(_slots, _tables);
        _cut = new PoolCut(_slots, _index, _tables, keepsNothing: options.Defect == ReplicaDefect.CutKeepsNothing);
        _store = new PageStore(
            _slots,
            _segments,
            _index,
            _dropped,
            _cut,
            _tables,
            Window,
            firstRecord: engine * extentMax
        )
        {
            AdmitsSparse = AdmitsSparse,
            TryReclaim = Reclaim,
            TrustsTheLastPage = options.Defect == ReplicaDefect.TrustsTheLastPage,
        };
        _lists = new PoolLists(_segments, _index, _tables);
        _unlevel = new UnlevelLists(_segments, _index, _tables);
        _pools = first?._pools ?? CacheLines.Apart(() => new PagePool[engines]);
        _pools[engine] = this;
        for (int other = 1; first is null && other < engines; other++)
            _ = CacheLines.Apart(() => new PagePool(options, this, other));
    }

    /// <summary>The same as the constructor, with the first engine's pool in cache lines of its own too.</summary>
    internal static PagePool ForEngines(PagePoolOptions options) => CacheLines.Apart(() => new PagePool(options));

    /// <inheritdoc cref="DroppedTables.Produced"/>
    public long GarbageProduced => _dropped.Produced;

    /// <inheritdoc cref="DroppedTables.Collected"/>
    public long GarbageCollected => _dropped.Collected;

    internal PoolMemory Memory => _memory;

    internal PageIndex Index => _index;

    internal KeptPages Kept { get; }

    internal PageStore Store => _store;

    internal PageTables Tables => _tables;

    /// <summary>For those who receive into the pool's memory and send from it.</summary>
    internal SlotStore Slots => _slots;

    /// <summary>Where clients of this host read pages without asking; null: nowhere.</summary>
    public PageWindow? Window => _memory.Window;

    /// <summary>Why there is no <see cref="Window"/> though one was wanted; null: there is one, or none was.</summary>
    public string? WhyNoWindow => _memory.WhyNoWindow;

    /// <summary>Whether the kernel has refused to place memory by <see cref="PagePoolOptions.Nodes"/>.</summary>
    internal bool PlacementRefused => _memory.Pages.PlacementRefused;

    /// <summary>Pages that may be charged.</summary>
    public long CapacityPages { get; }

    /// <summary>
    /// How many pages sparse segments may hold: the capacity less what is charged. The owner of the ledger sets it as
    /// charges change. Lowering it below what is stored takes nothing away.
    /// </summary>
    public long SparsePagesMax { get; set; }

    /// <summary>A second limit, which the silo can have raised up to <see cref="SparsePagesMax"/>.</summary>
    internal SparseLimit Reservation { get; } = new();

    internal SparseOverflow Overflow { get; } = new();

    /// <summary>Whether a learner takes over no tokens: a defect for tests.</summary>
    internal bool ForgetsTokens => _forgetsTokens;

    /// <summary>
    /// Does a bounded piece of the work that was put off (freeing dropped pages and, where
    /// <paramref name="givesBack"/>, giving memory back). False: there is none.
    /// </summary>
    public bool DoChores(bool givesBack = true)
    {
        if (_slots.Holds)
            return false;
        _askedOthers = false;
        return _dropped.Collect()
            || (Kept.IsForgetting && Kept.ReleaseOne())
            || GiveUpCutIfAsked()
            || _cut.ThawOne()
            || (Place.Index == 0 && (_memory.TrimSome() || (givesBack && _memory.GiveBack())));
    }

    /// <summary>Whether there is memory to give back.</summary>
    internal bool HasIdleMemory => Place.Index == 0 && _memory.HasManyIdle;

    private long RecordBytes =>
        (_segments.End * (long)sizeof(ReplicaSegment))
        + (_index.End * (long)(sizeof(ExtentRecord) + (Window == null ? 0 : sizeof(WindowRecord))));

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed || Place.Index > 0)
            return;
        _disposed = true;
        Window?.Hide();
        foreach (PagePool pool in _pools)
        {
            pool._index.Dispose();
            pool._segments.Dispose();
            pool._dropped.Dispose();
            pool._slots.Dispose();
            pool._tables.Dispose();
        }
        _memory.Dispose();
    }

    /// <summary>The pool of each engine. The first one disposes of all.</summary>
    internal IReadOnlyList<PagePool> Pools => _pools;

    /// <summary>Whose pool this is.</summary>
    internal EnginePlace Place { get; }

    /// <summary>Wakes its engine. Any thread.</summary>
    internal Action? Wake { get; set; }

    /// <summary>What the silo holds now. Any thread; the fields may be a moment apart.</summary>
    public PagePoolStatistics Statistics =>
        new(
            Sum(static pool => pool._store.Count),
            Sum(static pool => pool._store.SparseCount),
            _memory.Pages.Free + Sum(static pool => pool._slots.Spare + pool._slots.Held),
            _memory.Pages.Slots,
            _memory.Pages.ResidentBytes + _memory.Tables.ResidentBytes,
            Sum(static pool => pool._tables.Bytes),
            // Every engine has every fence.
            _pools[0]._segments.Live,
            (int)Sum(static pool => pool._index.Count),
            _memory.Pages.HugePages
        )
        {
            RecordBytes = Sum(static pool => pool.RecordBytes),
        };

    /// <summary>What the silo's sparse segments take, their page tables included. Any thread.</summary>
    internal long SparsePagesTaken => Sum(static pool => pool._store.SparsePagesTaken);

    /// <summary>Whether a page that finds no room now will find some shortly.</summary>
    internal bool AwaitsRoom =>
        SparsePagesTaken is var taken
        && (Overflow.IsWaiting || (taken < SparsePagesMax && (Reservation.IsReached(taken) || AwaitsSlots)));

    /// <summary>Whether slots are about to be free. Dropped pages stop counting before their slots are.</summary>
    internal bool AwaitsSlots => HasGarbage || AwaitsOthers || _askedOthers;

    /// <summary>Whether another engine has slots that are about to be free.</summary>
    internal bool AwaitsOthers
    {
        get
        {
            foreach (PagePool pool in _pools)
            {
                if (pool != this && (pool._mustGiveUpCut || pool._cut.IsThawing || pool.HasGarbage))
                    return true;
            }
            return false;
        }
    }

    private bool HasGarbage => _dropped.Produced != _dropped.Collected || _slots.Held > 0 || Kept.Any;

    /// <summary>Sets how many sparse pages the council has reserved for the silo.</summary>
    internal void Reserve(long pages)
    {
        _admittedUnseen = AdmittedUnseenMax;
        Reservation.Set(pages, SparsePagesTaken);
    }

    private bool AdmitsSparse(ushort shard)
    {
        if (Place.Count > 1 && ++_admittedUnseen >= AdmittedUnseenMax)
            (_othersSparse, _admittedUnseen) = (SparsePagesTaken - _store.SparsePagesTaken, 0);
        long taken = _store.SparsePagesTaken + _othersSparse;
        if (taken < SparsePagesMax && Reservation.Admits(taken) && !(_slots.OnlyReserveLeft && !Reclaim()))
            return true;
        // Unfinished writes hold slots too, so those may run out a few pages before the capacity.
        if (taken >= SparsePagesMax || (_slots.OnlyReserveLeft && SparsePagesMax - taken < SparseOverflow.SlackPages))
            Overflow.Note(shard);
        // The next page is judged by fresh counts.
        _admittedUnseen = AdmittedUnseenMax;
        return false;
    }

    // Writes come before a snapshot, on every engine. False: this one had no slots of it.
    private bool GiveUpCut()
    {
        if (_cut.GiveUp())
            return true;
        foreach (PagePool pool in _pools)
        {
            if (pool == this || !pool._cut.KeepsTables)
                continue;
            pool._mustGiveUpCut = true;
            pool.Wake?.Invoke();
        }
        return false;
    }

    private bool GiveUpCutIfAsked()
    {
        if (!_mustGiveUpCut)
            return false;
        _cut.GiveUp();
        _mustGiveUpCut = false;
        return true;
    }

    private long Sum(Func<PagePool, long> count)
    {
        long sum = 0;
        foreach (PagePool pool in _pools)
            sum += count(pool);
        return sum;
    }
}
