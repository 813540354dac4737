using Rum.Core;
using Rum.FastPath.Direct;
using Rum.FastPath.Linux;
using Rum.FastPath.Server.Pool;

namespace Rum.FastPath.Server;

/// <summary>
/// The pages of one silo and the rules by which a replica takes a write. Frames are immutable: a write fills a fresh
/// frame and swaps it in, so that whoever still sends the old one sends a whole page. All tables are native memory of
/// fixed reserved size; after construction nothing is
/// allocated on the managed heap. Owned by one thread.
/// </summary>
public sealed unsafe partial class PagePool : IDisposable
{
    private readonly FrameArena _arena;
    private readonly PageTables _tables;
    private readonly FrameStore _frames;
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
        int reserveFrames = Math.Max(1, options.ReserveFrames);
        CapacityPages = options.CapacityBytes >> Layout.PageShift;
        SparsePagesMax = CapacityPages;
        // Each page may be the only one of its segment.
        int recordsMax = (int)Math.Min(CapacityPages, 1 << 28);
        int segmentMax = options.SegmentsMax > 0 ? options.SegmentsMax : Math.Max(1 << 16, recordsMax);
        int extentMax = options.ExtentsMax > 0 ? options.ExtentsMax : Math.Max(1 << 18, recordsMax);
        long tableFrames = PageTables.FramesFor(CapacityPages + reserveFrames);
        Window = options.DirectReads
            ? OpenWindow(FrameArena.FramesFor(CapacityPages + reserveFrames), extentMax, tableFrames)
            : null;
        _arena = new FrameArena(CapacityPages + reserveFrames, Window?.Frames, options.WarmsAhead);
        _tables = new PageTables(tableFrames, Window?.Tables);
        _frames = new FrameStore(_arena, reserveFrames);
        _segments = new SegmentIndex(segmentMax);
        _extents = new ExtentIndex(extentMax);
        _dropped = new DroppedTables(_frames, _tables, extentMax);
        _cut = new PoolCut(_frames, _extents, _tables, keepsNothing: options.Defect == ReplicaDefect.CutKeepsNothing);
        _pages = new StoredPages(_frames, _extents, _dropped, _cut, _tables, Window);
        _lists = new PoolLists(_segments, _extents, _tables);
        _unlevel = new UnlevelLists(_segments, _extents, _tables);
    }

    /// <inheritdoc cref="DroppedTables.Produced"/>
    public long GarbageProduced => _dropped.Produced;

    /// <inheritdoc cref="DroppedTables.Collected"/>
    public long GarbageCollected => _dropped.Collected;

    /// <summary>For those who receive into the pool's memory and send from it.</summary>
    internal FrameStore Frames => _frames;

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

    /// <summary>Whether a learner takes over no tokens: a defect for tests.</summary>
    internal bool ForgetsTokens => _forgetsTokens;

    /// <summary>What is held now.</summary>
    public PagePoolStatistics Statistics =>
        new(
            _pages.Count,
            _pages.SparseCount,
            _frames.Available + _frames.Held,
            _arena.Frames,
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
        if (_frames.Holds)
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
        _frames.Dispose();
        _tables.Dispose();
        _arena.Dispose();
        Window?.Dispose();
    }

    /// <summary>A frame to fill, or 0 when there is none.</summary>
    internal uint TakeFrame()
    {
        uint frame = _frames.Take();
        // Where a driver may still hold pointers what falls free is free only after this step; the sender asks again.
        for (int tries = 0; frame == 0 && tries < 8 && _cut.GiveUp(); tries++)
            frame = _frames.Take();
        return frame;
    }

    private PageWindow? OpenWindow(long frames, int extents, long tableFrames)
    {
        try
        {
            return new PageWindow(frames, extents, tableFrames);
        }
        catch (ErrnoException e)
        {
            WhyNoWindow = e.Message;
            return null;
        }
    }
}
