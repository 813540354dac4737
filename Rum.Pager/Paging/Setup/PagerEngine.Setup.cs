using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

// How an engine is made and ended, and what other threads read from it.
public sealed partial class PagerEngine
{
    /// <summary>
    /// Slots the mapper must provide: twice the cache, so that a run of holes is always found, and those for its
    /// <see cref="IPageMapper.HugePages"/>.
    /// </summary>
    public static int SlotsFor(int cachePages, int hugePages = 0) =>
        ((2 * cachePages + 2 * SlotPool.Run - 1) / SlotPool.Run * SlotPool.Run)
        + HugeSlots.SlotsFor(HugeSlots.SizeFor(cachePages, hugePages));

    /// <summary>Starts an engine; the channel gets its landing buffers.</summary>
    public PagerEngine(IPageMapper mapper, IPageChannel channel, IPagerEvents events, PagerEngineOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.CachePages, 16);
        _channel = channel;
        _options = options;
        int pages = options.CachePages;
        _cache = new CacheMemory(
            mapper,
            channel,
            pages,
            options.Lanes.OwnsAll ? pages : 0,
            mapper.Moves ? 0 : Math.Max(8, Evictor.FreeTargetFor(options)),
            mapper.CopiesFaster ? EvictionRuns.LengthMax : 1
        );
        // Each part knows only those made before it; the two events at the end are all that leads back.
        RegionTable regions = Regions;
        var fetches = new FetchTable();
        var ahead = new AheadList(fetches, pages);
        // Not all of the channel, or reads find no room while a silo is slow to take writes.
        var writes = new WriteBackTable(Math.Clamp(Math.Min(channel.Capacity * 3 / 4, pages / 2), 2, 4096));
        var hash = new PageHash(options.HashKey, true, options.Defect == PagerDefect.ShortHash ? 15 : ulong.MaxValue);
        var installer = new PageInstaller(mapper, _cache);
        _residents = new(regions, pages);
        Pins = new(regions, _cache, pages, options.Pins ?? new PinCounts());
        _waiters = new(mapper, events, _alarm, _counts, options.FaultSamples);
        _sender = new(writes, channel, mapper, _cache, hash.OfZeros);
        _evictor = new(mapper, channel, options, _cache, _residents, writes, _sender, installer, hash, _counts, _alarm);
        _rescues = new(mapper, events, options, writes, _cache, _residents, _evictor, installer, _waiters, _counts);
        _writeBacks = new(channel, events, options, regions, writes, _cache, _residents, _evictor, _rescues, _alarm);
        var zeros = new ZeroPages(mapper, _cache, _residents, installer, _evictor, _counts, hash.OfZeros);
        _fetcher = new(
            mapper,
            channel,
            events,
            options,
            regions,
            fetches,
            ahead,
            _cache,
            _residents,
            _evictor,
            installer,
            zeros,
            _waiters,
            hash,
            _counts,
            _alarm
        );
        var huge = new HugeWindows(_cache, _residents, _evictor, _counts, pages);
        _prefetcher = new(channel, options, fetches, ahead, _fetcher, _cache, _evictor, huge, _counts);
        _ranges = new(_prefetcher, channel, pages);
        Faults = new(mapper, options, regions, _fetcher, _prefetcher, _rescues, zeros, _evictor, _waiters);
        _closer = new(mapper, regions, _cache, _residents, Pins, _fetcher, _prefetcher, _writeBacks);
        var trims = new TrimTable(channel, mapper, events, regions, _alarm);
        var mapping = new MapCommands(mapper, channel, options, regions);
        var flushing = new FlushCommands(
            mapper,
            regions,
            _cache,
            _residents,
            writes,
            _sender,
            _evictor,
            _fetcher,
            hash
        );
        _commands = new(
            mapper,
            channel,
            events,
            options,
            regions,
            fetches,
            writes,
            trims,
            _evictor,
            Pins,
            _ranges,
            _closer,
            _alarm,
            mapping,
            flushing,
            new DiscardCommands(mapper, _cache, _residents, trims, _fetcher, _counts, _alarm),
            new PinCommands(Pins, _residents, Faults, _evictor),
            new CloneCommands(channel, trims, flushing, mapping)
        );
        Share = new(
            channel,
            options.Lanes,
            regions,
            _cache,
            _residents,
            Pins,
            fetches,
            writes,
            _fetcher,
            _evictor,
            _commands,
            _counts
        );
        _waiters.Failed += _commands.FailPins;
        _writeBacks.Fenced += region =>
        {
            region.Shared.IsFenced = true;
            _commands.Abandon(region, RumError.Fenced);
            options.Fenced?.Invoke();
        };
        LendLanding();
    }

    /// <inheritdoc cref="Prefetcher.BlockAt"/>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt
    {
        set => _prefetcher.BlockAt = value;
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
    public void CheckInvariants() => Invariant.Check(_cache.Pages + _residents.Count == _cache.Share);

    /// <summary>
    /// The same when nothing is under way and nothing is mapped: every slot is free, a hole, or lent to the channel.
    /// </summary>
    public void CheckIdle()
    {
        CheckInvariants();
        Invariant.Check(
            _cache.IsIdle && _sender.IsIdle && _waiters.Count == 0 && _evictor.UnderWay == 0 && _fetcher.Queued == 0
        );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _closer.CloseAll();
        _options.PageTrace?.Flush();
    }

    /// <summary>
    /// Counters and gauges as of now; may be called from any thread, the values are then those of slightly different
    /// moments.
    /// </summary>
    public PagerStatistics Statistics(long managedBytes) =>
        new()
        {
            Faults = _counts.Faults,
            ZeroFills = _counts.ZeroFills,
            PagesFetched = _counts.Fetched,
            PagesPrefetched = _counts.Prefetched,
            PagesCopied = _counts.Copied,
            Evictions = _counts.Evictions,
            WriteBacks = _counts.WriteBacks,
            Rescues = _counts.Rescues,
            Discards = _counts.Discards,
            ResidentBytes = (long)(_cache.Share - _cache.Unbacked) << Layout.PageShift,
            CacheBytes = (long)_options.CachePages << Layout.PageShift,
            PinnedBytes = (long)Pins.Count << Layout.PageShift,
            FaultsWaiting = Math.Max(_waiters.Count, 0),
            FaultNs = _waiters.Times.Snapshot(),
            ManagedBytesAllocated = managedBytes,
        };
}
