using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>
/// The pager of a process: one cache, served by one or more engines with a thread each. See <see cref="PagerEngine"/>
/// for what an engine decides.
/// </summary>
internal sealed partial class Pager : IPager, IResidentAccess
{
    private readonly EngineContext _context;
    private readonly EngineGroup _engines;

    // Application threads reach the resident pages of all engines through the first.
    private readonly ResidentPins _pins;
    private readonly Lock _ending = new();
    private bool _disposed;

    private Pager(EngineContext context, EngineGroup engines) =>
        (_context, _engines, _pins) = (context, engines, engines.First.Engine.Pins);

    /// <summary>
    /// Opens userfaultfd and starts the pager thread, which from then on owns <paramref name="channel"/>. On failure
    /// <paramref name="why"/> says what to do.
    /// </summary>
    public static RumError Start(IPageChannel channel, PagerOptions options, out Pager? pager, out string why)
    {
        pager = null;
        if (options.CacheBytes < 64 << 10 || options.CacheBytes >> Layout.PageShift > int.MaxValue / 4)
        {
            why = $"a cache of {options.CacheBytes} bytes is out of range: at least 64K, at most 2T";
            return RumError.BadConfiguration;
        }

        RumError error = EngineContext.Open(options, out EngineContext? context, out why);
        if (error != RumError.None)
            return error;
        try
        {
            pager = new Pager(context!, new EngineGroup(context!, channel));
            return RumError.None;
        }
        catch
        {
            context!.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="RegionOpener.BlockAt"/>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt
    {
        set
        {
            using EngineGroup.Call call = _engines.Enter();
            _context.BlockAt = value;
            foreach (PagerThread thread in call.Engines)
                thread.Engine.BlockAt = value;
        }
    }

    internal EngineGroup Engines => _engines;

    /// <summary>Whether pages are moved (else copied).</summary>
    public bool Moves => _context.Moves;

    /// <summary>
    /// Faults of system calls on remote pointers don't work: userfaultfd was permitted for user mode only.
    /// </summary>
    public bool UserModeOnly => _context.Descriptors[0].UserModeOnly;

    /// <inheritdoc/>
    public RumError Map(in RegionOptions options, out nint address) => Map(options, out address, out _);

    /// <inheritdoc/>
    public RumError Discard(nint address, long length) => OnRange(PagerCommandKind.Discard, address, length);

    /// <inheritdoc/>
    public RumError Prefetch(nint address, long length) => OnRange(PagerCommandKind.Prefetch, address, length);

    /// <summary>Starts fetching some pages of a range, which are numbered from its start.</summary>
    internal RumError Prefetch(nint address, long length, ReadOnlyMemory<int> pages) =>
        OnRange(PagerCommandKind.Prefetch, address, length, pages);

    /// <inheritdoc/>
    public RumError Flush(nint address, long length) => OnRange(PagerCommandKind.Flush, address, length);

    /// <summary>Flushes every region but those at these sorted addresses.</summary>
    internal RumError FlushExcept(nint[] skipped) => OnRange(PagerCommandKind.Flush, 0, 0, skipped: skipped);

    /// <inheritdoc cref="PagerCommandKind.Refresh"/>
    internal RumError Refresh(nint address, long length) => OnRange(PagerCommandKind.Refresh, address, length);

    /// <inheritdoc cref="SegmentBacking.FlushProgress"/>
    internal long FlushProgress => _engines.Engines.Sum(static thread => thread.Engine.FlushProgress);

    /// <inheritdoc cref="ResidentPins.MayFault"/>
    internal bool MayFault(nint address, long length) => _pins.MayFault(address, length);

    /// <inheritdoc/>
    public RumError FlushAndDrop(nint address, long length) => OnRange(PagerCommandKind.FlushAndDrop, address, length);

    /// <inheritdoc/>
    public RumError Pin(nint address, long length) => OnPins(PagerCommandKind.Pin, address, length);

    /// <inheritdoc/>
    public RumError Unpin(nint address, long length) => OnPins(PagerCommandKind.Unpin, address, length);

    /// <inheritdoc/>
    public RumError TryPin(nint address, long length) => _pins.TryPin(address, length);

    /// <inheritdoc/>
    public bool PinsLeaveRoom => _pins.LeaveRoom;

    /// <inheritdoc/>
    public void EndTryPin(nint address, long length) => _pins.EndTryPin(address, length);

    /// <inheritdoc/>
    public RumError Hold(nint address, long length) => OnPins(PagerCommandKind.Hold, address, length);

    /// <inheritdoc/>
    public void EndHold(nint address, long length) => _pins.EndHold(address, length);

    /// <inheritdoc/>
    public RumError TryCopy(nint remote, nint local, long length, bool write) =>
        _pins.TryCopy(remote, local, length, write);

    /// <inheritdoc/>
    public void Revoke(RumError why) => Revoke(why, 0);

    /// <summary>The same for only the region at an address, unless that is 0. The other regions go on.</summary>
    internal void Revoke(RumError why, nint address)
    {
        lock (_ending)
        {
            if (_disposed)
                return;
            using EngineGroup.Call call = _engines.Enter();
            foreach (PagerThread engine in call.Engines)
                engine.Revoke(why, address);
        }
    }

    /// <inheritdoc/>
    public PagerStatistics Statistics => Measure(null);

    /// <inheritdoc cref="PagerCounts.Snapshot"/>
    internal PagerStatistics Measure(long[]? faultTimes) =>
        _engines.Engines.Select(engine => engine.Measure(faultTimes)).Aggregate(static (sum, one) => sum.Add(one)) with
        {
            CacheBytes = (_engines.Sizer?.Pages ?? _context.CachePages) << Layout.PageShift,
        };

    /// <summary>
    /// Ends the threads and leaves everything mapped: from now on a fault waits until the process is gone. For a
    /// process that is exiting while threads of its program still run.
    /// </summary>
    public void Freeze()
    {
        if (TryEnd())
            _engines.Stop();
    }

    /// <summary>
    /// Unmaps every region, without writing back, and ends the threads. The channel stays its owner's.
    /// </summary>
    public void Dispose()
    {
        if (!TryEnd())
            return;
        _engines.Stop();
        _engines.Dispose();
        _context.Dispose();
    }

    /// <summary>
    /// Waits for a <see cref="Revoke(RumError)"/> that is under way: its page must not be taken from under it.
    /// A session may end at any moment, also while its program ends.
    /// </summary>
    private bool TryEnd()
    {
        lock (_ending)
        {
            if (_disposed)
                return false;
            return _disposed = true;
        }
    }
}
