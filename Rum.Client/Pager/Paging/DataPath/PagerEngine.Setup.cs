using System.Numerics;
using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

// How an engine is made and ended, and what other threads read from it.
internal sealed partial class PagerEngine
{
    /// <summary>
    /// Slots the mapper must provide: twice the cache, so that a run of holes is always found.
    /// <paramref name="hugePages"/> has no effect.
    /// </summary>
    public static int SlotsFor(int cachePages, int hugePages = 0) =>
        (2 * cachePages + 2 * FrameSet.Run - 1) / FrameSet.Run * FrameSet.Run;

    /// <summary>Starts an engine; the channel gets its landing buffers.</summary>
    public PagerEngine(IPageMapper mapper, IPageChannel channel, IPagerEvents events, PagerEngineOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.CachePages, 16);
        (_mapper, _channel, _options) = (mapper, channel, options);
        int pages = options.CachePages;
        // Not all of the channel, or reads find no room while a silo is slow to take writes.
        int writes = Math.Clamp(Math.Min(channel.Capacity / 4 * 3, pages / 2), 2, 4096);
        PageHash hash =
            options.Defect == PagerDefect.ShortHash
                ? new(options.HashKey, mask: 15)
                : options.Hash ?? new(options.HashKey);

        // Each part knows only those made before it; the events at the end are all that leads back.
        _cache = new(mapper, options);
        SegmentBacking backing = _backing = new SegmentBacking(channel, events, Regions, hash, options, writes);
        _overdraft = new(_cache, backing, pages);
        var guard = new IoGuard(mapper, options.Io);
        PageRemover remover = null!;
        var coreOptions = new CoreOptions
        {
            Hash = hash,
            ClockNs = () => mapper.NowNs,
            Writes = writes,
            WritesPerSilo = writes / 2,
            Successors = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Min(4L * pages, 1 << 20)),
            NewEvictor = parts =>
            {
                remover = new(mapper, _cache, backing, parts.Writer, hash, guard);
                return new RegionEvictor(parts, options.EvictionBatch, remover, guard, _overdraft);
            },
            WindowPages = options.WindowPages,
            Neighbors = options.Neighbours,
            GoneTimeoutNs = options.GoneTimeoutNs,
            Trace = options.PageTrace,
        };
        _core = new(_cache, backing, coreOptions) { Channel = channel, Counts = { Samples = options.FaultSamples } };
        Pins = new(Regions, _cache, _core, pages, options.Pins ?? new PinCounts());
        RegionEvictor evictor = _evictor = (RegionEvictor)_core.Evictor;
        _opener = new(mapper, Regions, _cache, Pins, remover, _core);
        _ranges = new(_core, pages);
        _waits = new(_core, _cache, events, options);
        var trims = new TrimTable(channel, mapper, events, Regions, _alarm);
        var mapping = new MapCommands(mapper, channel, options, _opener);
        var flushing = new FlushCommands(mapper, Regions, _cache, backing, remover, _core, evictor, hash);
        _commands = new(
            mapper,
            channel,
            events,
            options,
            Regions,
            backing,
            trims,
            _core,
            _waits,
            Pins,
            _ranges,
            _opener,
            _alarm,
            mapping,
            flushing,
            new DiscardCommands(mapper, _cache, backing, trims, _core),
            new PinCommands(mapper, Pins, _core),
            new CloneCommands(channel, trims, flushing, mapping),
            new RefreshCommands(mapper, _core, evictor)
        );
        Share = new(channel, options.Lanes, Regions, _cache, backing, Pins, _opener, _commands, _core, evictor, mapper);
        _core.OtherEnded += _commands.Answered;
        _core.Reader.GaveUp += (space, trouble) =>
        {
            events.GaveUp(trouble);
            _commands.FailPins(Region.Of(space), trouble.Page, trouble.Status);
        };
        backing.Fenced += region =>
        {
            region.Shared.IsFenced = true;
            _commands.Abandon(region, RumError.Fenced);
            options.Fenced?.Invoke();
        };
        _core.Lend(channel);
    }

    /// <inheritdoc cref="RegionOpener.BlockAt"/>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt
    {
        set => _opener.BlockAt = value;
    }

    /// <inheritdoc cref="IResidentAccess.PinsLeaveRoom"/>
    public bool PinsLeaveRoom => Pins.LeaveRoom;

    /// <inheritdoc cref="IResidentAccess.TryPin"/>
    public RumError TryPin(nint address, long length) => Pins.TryPin(address, length);

    /// <inheritdoc cref="IResidentAccess.EndTryPin"/>
    public void EndTryPin(nint address, long length) => Pins.EndTryPin(address, length);

    /// <inheritdoc cref="IResidentAccess.EndHold"/>
    public void EndHold(nint address, long length) => Pins.EndHold(address, length);

    /// <inheritdoc cref="IResidentAccess.TryCopy"/>
    public RumError TryCopy(nint remote, nint local, long length, bool write) =>
        Pins.TryCopy(remote, local, length, write);

    /// <summary>Checks the invariants that can be seen at rest; for tests and the simulator.</summary>
    public void CheckInvariants() =>
        Invariant.Check(_cache.Room + _cache.Taken + _cache.Local == _cache.Size + _cache.Overdraft);

    /// <summary>
    /// The same when nothing is under way and nothing is mapped: every slot is free, a hole, or lent to the channel.
    /// </summary>
    public void CheckIdle()
    {
        CheckInvariants();
        Invariant.Check(_cache.Taken == _core.Loans && _core is { Waiting: 0, Reader.Count: 0, Writer.IsIdle: true });
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        while (Regions.Open.Length > 0)
            _opener.Close(Regions.Open[0]);
        _core.Dispose();
        _options.PageTrace?.Flush();
    }

    /// <summary>
    /// Counters and gauges as of now; may be called from any thread, the values are then those of slightly different
    /// moments.
    /// </summary>
    public PagerStatistics Statistics(long managedBytes) => Statistics(managedBytes, null);

    /// <inheritdoc cref="PagerCounts.Snapshot"/>
    internal PagerStatistics Statistics(long managedBytes, long[]? faultTimes) =>
        _core.Counts.Snapshot(_cache, _core.Waiting, faultTimes) with
        {
            ResidentBytes = (_cache.Size + _cache.Overdraft - _cache.Unbacked) << Layout.PageShift,
            CacheBytes = (long)_options.CachePages << Layout.PageShift,
            PinnedBytes = (long)Pins.Count << Layout.PageShift,
            ManagedBytesAllocated = managedBytes,
        };
}
