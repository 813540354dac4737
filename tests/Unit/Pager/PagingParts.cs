using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>An evictor and a fetcher with their tables and one region, without the engine that steps them.</summary>
internal sealed unsafe class PagingParts : IPagerEvents, IDisposable
{
    public const int CachePages = 64,
        WriteBacksPerSilo = 2;

    public const long FaultTimeoutNs = 30_000_000_000;

    private readonly PageHash _hash = new(key: 1);

    public PagingParts(bool moves = true, bool readOnly = false)
    {
        var options = new PagerEngineOptions { CachePages = CachePages, FaultTimeoutNs = FaultTimeoutNs };
        Memory = new(CachePages) { Moves = moves };
        Memory.OpenRegion(Layout.ExtentSize, Layout.ExtentSize, readOnly, out nint address);
        var segment = new SegmentHandle(new SegmentId(1), 1, default, default);
        Region = new(
            Memory,
            0,
            address,
            new(segment, Layout.ExtentSize, Layout.ExtentSize, readOnly, Fresh: false),
            LaneSet.Single
        );
        var regions = new RegionTable();
        regions.Add(Region);
        Residents = new(regions, CachePages);
        Cache = new(Memory, Channel, CachePages, CachePages, kept: 0, unbackRun: 1);
        var writes = new WriteBackTable(2 * WriteBacksPerSilo);
        var sender = new WriteBackSender(writes, Channel, Memory, Cache, _hash.OfZeros);
        var installer = new PageInstaller(Memory, Cache);
        var counts = new PagerCounts();
        Waiters = new(Memory, this, Alarm, counts, samples: null);
        Evictor = new(Memory, Channel, options, Cache, Residents, writes, sender, installer, _hash, counts, Alarm);
        Ahead = new(Fetches, CachePages);
        Fetcher = new(
            Memory,
            Channel,
            this,
            options,
            regions,
            Fetches,
            Ahead,
            Cache,
            Residents,
            Evictor,
            installer,
            new(Memory, Cache, Residents, installer, Evictor, counts, _hash.OfZeros),
            Waiters,
            _hash,
            counts,
            Alarm
        );
    }

    public PlainMemory Memory { get; }

    public NotedChannel Channel { get; } = new();

    public Region Region { get; }

    public CacheMemory Cache { get; }

    public ResidentTable Residents { get; }

    public FetchTable Fetches { get; } = new();

    public AheadList Ahead { get; }

    public FaultWaiters Waiters { get; }

    public PagerAlarm Alarm { get; } = new();

    public Evictor Evictor { get; }

    public Fetcher Fetcher { get; }

    public List<PageTrouble> Waiting { get; } = [];

    public List<PageTrouble> GivenUp { get; } = [];

    public bool IsMapped(long page) => Memory.IsMapped(Region.AddressOf(page));

    /// <summary>The first byte of a page that is mapped.</summary>
    public ref byte FirstOf(long page)
    {
        Assert.True(IsMapped(page), $"page {page} isn't mapped");
        return ref *(byte*)Region.AddressOf(page);
    }

    /// <summary>Maps pages as their silo has them: zeros.</summary>
    public void Map(IEnumerable<int> pages, Arrival arrival = Arrival.Demanded)
    {
        foreach (int page in pages)
        {
            Assert.True(Cache.TryTakeUnbacked(1));
            Memory.Zero(Region.AddressOf(page), 1, out _);
            int entry = Residents.Add(Region, page, _hash.OfZeros, arrival);
            Region.Set(page, Region[page].StartLoad(0, false).LoadDone(entry, remote: true));
        }
    }

    /// <summary>No page of the cache was made or lost.</summary>
    public void Dispose()
    {
        Memory.Dispose();
        Assert.Equal(CachePages, Cache.Pages + Residents.Count);
    }

    void IPagerEvents.Completed(PagerCommand command) => Assert.Fail("There are no commands.");

    void IPagerEvents.Waiting(in PageTrouble trouble) => Waiting.Add(trouble);

    void IPagerEvents.GaveUp(in PageTrouble trouble) => GivenUp.Add(trouble);
}
