using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;
using Rum.Pager.Floor;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>The pager's decisions, over plain memory.</summary>
public sealed unsafe partial class PagerEngineTests : IPagerEvents, IDisposable
{
    private const int Page = Layout.PageSize,
        Extent = (int)Layout.PagesPerExtent;
    private const long StepNs = 1_000_000;

    private readonly FloorStore _store = new(4 * Layout.ExtentSize);
    private FloorChannel _channel = null!;
    private readonly List<PageTrouble> _waiting = [];
    private PlainMemory _memory = null!;
    private PagerEngine _engine = null!;

    /// <summary>
    /// Each group of pages: four neighbours are read, so the fifth is fetched ahead, and not touched; there is no
    /// sixth. As many groups as there are fetches but for two, which go where the first touch of a window asks for two
    /// more.
    /// </summary>
    [Fact]
    public void Windows_that_nobody_touches_leave_room_to_those_who_wait()
    {
        const int Groups = 1022,
            Step = 32,
            End = 3 * Extent;
        nint at = Start(cachePages: 16384, 4 * Extent, neighbours: false);
        for (int group = 0; group < Groups; group++)
        for (int page = 0; page < 5; page++)
            Store(at, (group * Step) + page);
        for (int page = End - 5; page < End + 100; page++)
            Store(at, page);
        Store(at, (4 * Extent) - 9);
        Carry(new PagerCommand { Kind = PagerCommandKind.FlushAndDrop });

        for (int group = 0; group < Groups; group++)
        for (int page = 0; page < 4; page++)
            Touch(at, (group * Step) + page);
        for (int page = End - 5; page < End; page++)
            Touch(at, page);
        Touch(at, (4 * Extent) - 9);
    }

    [Fact]
    public void Neighbours_come_with_a_page_as_long_as_they_are_used()
    {
        const int Cache = 1024,
            Pages = 4 * Cache;
        nint at = Start(Cache, Pages);
        for (int page = 0; page < Pages; page++)
            Store(at, page);
        Carry(new PagerCommand { Kind = PagerCommandKind.FlushAndDrop });

        // Pages here and there: nobody uses what comes along. Then four neighbours each time, at places without an
        // order.
        var random = new Random(1);
        int[] alone = [.. Enumerable.Range(0, 20_000).Select(_ => random.Next(Pages))];
        IEnumerable<int> together = alone.SelectMany(static page => Enumerable.Range(page & ~3, 4));
        foreach (
            (IEnumerable<int> pages, double least, double most) in ((IEnumerable<int>, double, double)[])
                [(alone, 0, 0.2), (together, 1, 4)]
        )
        {
            TouchAll(at, pages, out _);
            long ahead = TouchAll(at, pages, out long faults);
            Assert.InRange((double)ahead / faults, least, most);
        }
    }

    [Fact]
    public void Successors_come_with_a_page_as_long_as_the_order_repeats()
    {
        const int Cache = 1024,
            Pages = 3 * Cache;
        nint at = StartFilled(Cache, Pages);
        var random = new Random(1);
        int[] order = [.. Enumerable.Range(0, Pages)];
        random.Shuffle(order);
        long faults = 0,
            ahead = 0;
        for (int round = 0; round < 8; round++)
            TouchAll(at, order, out faults);
        Assert.InRange(faults, 1, Pages / 3);

        for (int round = 0; round < 16; round++)
        {
            random.Shuffle(order);
            ahead = TouchAll(at, order, out faults);
        }
        Assert.InRange(ahead, 0, faults / 50);
    }

    [Fact]
    public void Runs_have_few_faults_and_fetch_nothing_else()
    {
        const int Cache = 4096,
            Pages = 4 * Cache;
        nint at = Start(Cache, Pages);
        for (int page = 0; page < Pages; page++)
            Store(at, page);
        Carry(new PagerCommand { Kind = PagerCommandKind.FlushAndDrop });
        long fetched = _engine.Statistics(0).PagesFetched;
        TouchAll(at, Enumerable.Range(0, Pages), out long faults);
        Assert.InRange(faults, 1, Pages / 32);
        Assert.Equal(Pages, _engine.Statistics(0).PagesFetched - fetched);
        TouchAll(at, Enumerable.Range(0, Pages).Select(static i => Pages - 1 - i), out faults);
        Assert.InRange(faults, 1, Pages / 32);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void New_memory_is_filled_by_runs_in_either_direction(bool downwards)
    {
        const int Cache = 1024,
            Pages = 4 * Cache;
        nint at = Start(Cache, Pages);
        for (int i = 0; i < Pages; i++)
            Store(at, downwards ? Pages - 1 - i : i);
        PagerStatistics counts = _engine.Statistics(0);
        Assert.InRange(counts.Faults, 1, Pages / 8);
        Assert.Equal(Pages, counts.ZeroFills);
        TouchAll(at, Enumerable.Range(0, Pages), out _);
    }

    /// <summary>
    /// Without moves a changed page leaves through a slot. Threads may fault and store faster than the engine steps, so
    /// no eviction in between keeps one free.
    /// </summary>
    [Fact]
    public void Where_pages_are_copied_changed_ones_never_fill_the_cache()
    {
        const int Cache = 256,
            Pages = 2 * Cache;
        nint at = Start(Cache, Pages, neighbours: false, moves: false);
        for (int page = 0; page < Pages; page++)
        {
            _engine.OnFault(at + (page * Page), false, _memory.NowNs);
            Store(at, page);
        }

        TouchAll(at, Enumerable.Range(0, Pages), out _);
        _engine.CheckInvariants();
    }

    [Fact]
    public void A_scan_leaves_pages_that_are_used_in_the_cache()
    {
        const int Cache = 256,
            Hot = 64,
            Pages = 32 * Cache;
        nint at = StartFilled(Cache, Pages);
        var random = new Random(1);
        int misses = 0;
        for (int page = Hot; page < Pages; page++)
        {
            int hot = random.Next(Hot);
            misses += IsThere(at, hot) ? 0 : 1;
            TouchAll(at, [page, hot], out _);
        }

        // First in, first out has each of them miss some 30 times.
        Assert.InRange(misses, Hot, 9 * Hot);
    }

    [Fact]
    public void An_announced_range_finds_room_among_hot_pages()
    {
        const int Cache = 1024,
            Range = Cache / 3;
        nint at = StartFilled(Cache, 4 * Cache);
        var random = new Random(1);
        TouchAll(at, Enumerable.Range(0, 100_000).Select(_ => Range + random.Next(Cache + Cache / 8)), out _);
        Carry(
            new PagerCommand
            {
                Kind = PagerCommandKind.Prefetch,
                Address = at,
                Length = Range * Page,
            }
        );
        for (int i = 0; i < 100; i++)
            Step();
        Assert.Equal(Range, Enumerable.Range(0, Range).Count(page => IsThere(at, page)));
    }

    [Theory]
    [InlineData(11, 0)]
    [InlineData(-11, 0)]
    [InlineData(11, 20)]
    public void Strides_are_fetched_ahead_also_with_other_faults_between(int stride, int otherEvery)
    {
        const int Steps = 1000;
        nint at = StartFilled(cachePages: 1024, Extent);
        var random = new Random(1);
        var pages = new List<int>();
        for (int step = 1; step <= Steps; step++)
        {
            pages.Add((Extent + step * stride) % Extent);
            if (otherEvery > 0 && step % otherEvery == 0)
                pages.Add(random.Next(Extent));
        }

        Assert.InRange(TouchAll(at, pages, out long faults), 0.9 * Steps, 1.05 * Steps);
        Assert.InRange(faults - (pages.Count - Steps), 1, Steps / 10);
    }

    [Theory]
    [InlineData(7)]
    [InlineData(12)]
    [InlineData(30)]
    public void Most_of_what_is_fetched_for_short_strides_is_used(int length)
    {
        nint at = StartFilled(cachePages: 1024, Extent);
        // No page twice, and none that lies beyond the end of a stride.
        int[] pages =
        [
            .. from run in Enumerable.Range(0, 60) from step in Enumerable.Range(0, length) select run * 256 + step * 3,
        ];
        long ahead = TouchAll(at, pages, out long faults);
        Assert.InRange(pages.Length - faults, 0.6 * ahead, ahead);
    }

    [Theory]
    [InlineData(256)]
    [InlineData(4096)]
    public void While_silos_take_no_writes_no_page_is_looked_at_twice(int cachePages)
    {
        nint at = Start(cachePages, 4 * Extent);
        _channel.Stalled = true;
        int stored = 0;
        while (TryTouch(at, stored, steps: 20))
            *(int*)(at + (stored++ * Page)) = 1;
        Assert.InRange(stored, cachePages / 2, 2 * cachePages);
        for (int i = 0; i < 1000; i++)
            Step();
        Assert.InRange(_memory.Looks, 1, cachePages);
        _channel.Stalled = false;
        Touch(at, stored);
        // Those who wait go first, and then the oldest pages.
        for (int page = stored + 1; page < stored + cachePages; page++)
            Store(at, page);
        for (int page = 0; page < stored; page++)
        {
            Touch(at, page);
            Assert.Equal(1, *(int*)(at + (page * Page)));
        }
    }

    [Fact]
    public void A_block_that_is_a_little_larger_than_a_page_comes_as_a_whole()
    {
        const int Block = 4608;
        nint at = Start(cachePages: 256, Extent, neighbours: false);
        for (int page = 0; page < 128; page++)
            Store(at, page);
        Carry(new PagerCommand { Kind = PagerCommandKind.FlushAndDrop });
        _engine.BlockAt = address => (address - ((address - at) % Block), Block);
        _engine.OnFault(at + (3 * Block) + 100, false, _memory.NowNs);
        for (int i = 0; i < 10; i++)
            Step();
        Assert.Equal([3, 4], Enumerable.Range(0, 128).Where(page => IsThere(at, page)));
    }

    [Fact]
    public void A_call_that_waits_for_a_silo_says_so()
    {
        nint at = Start(cachePages: 256, Extent);
        Store(at, 7);
        _channel.Stalled = true;
        var unmap = new PagerCommand
        {
            Kind = PagerCommandKind.Unmap,
            Address = at,
            WriteBack = true,
        };
        _engine.OnCommand(unmap);
        for (int i = 0; i < 3000; i++)
            Step();
        Assert.InRange(_waiting.Count, 1, 3);
        Assert.All(_waiting, trouble => Assert.True(trouble is { Page: 7, Writing: true }));
        _channel.Stalled = false;
        for (int i = 0; i < 10; i++)
            Step();
        Assert.False(_engine.HasCommands);
    }

    void IPagerEvents.Completed(PagerCommand command) { }

    void IPagerEvents.Waiting(in PageTrouble trouble) => _waiting.Add(trouble);

    void IPagerEvents.GaveUp(in PageTrouble trouble) => Assert.Fail($"{trouble}");

    public void Dispose()
    {
        _engine.Dispose();
        _memory.Dispose();
        _channel.Dispose();
    }

    private nint Start(int cachePages, long pages, bool neighbours = true, bool moves = true)
    {
        // It takes a request for each page.
        _channel = new FloorChannel(_store, capacity: 1024);
        _memory = new PlainMemory(cachePages) { Moves = moves };
        _engine = new PagerEngine(
            _memory,
            _channel,
            this,
            new PagerEngineOptions { CachePages = cachePages, Neighbours = neighbours }
        );
        var segment = new SegmentHandle(new SegmentId(1), 1, default, default);
        var map = new PagerCommand
        {
            Kind = PagerCommandKind.Map,
            Region = new RegionOptions(segment, pages * Page, pages * Page, ReadOnly: false, Fresh: true),
        };
        Carry(map);
        return map.ResultAddress;
    }

    /// <summary>Every page is at the silo only. By default it comes without neighbors.</summary>
    private nint StartFilled(int cachePages, int pages, bool neighbours = false)
    {
        nint at = Start(cachePages, pages, neighbours: neighbours);
        for (int page = 0; page < pages; page++)
            Store(at, page);
        Carry(new PagerCommand { Kind = PagerCommandKind.FlushAndDrop });
        return at;
    }

    private void Carry(PagerCommand command)
    {
        _engine.OnCommand(command);
        for (int i = 0; i < 10_000 && _engine.HasCommands; i++)
            Step();
        Assert.False(_engine.HasCommands, $"{command.Kind} doesn't end");
        Assert.Equal(RumError.None, command.Result);
    }

    private void Store(nint at, int page)
    {
        Touch(at, page);
        *(int*)(at + (nint)((long)page * Page)) = page + 1;
    }

    /// <summary>Returns how many pages were fetched ahead for it.</summary>
    private long TouchAll(nint at, IEnumerable<int> pages, out long faults)
    {
        PagerStatistics before = _engine.Statistics(0);
        foreach (int page in pages)
        {
            Touch(at, page);
            Assert.Equal(page + 1, *(int*)(at + (nint)((long)page * Page)));
        }

        PagerStatistics after = _engine.Statistics(0);
        faults = after.Faults - before.Faults;
        return after.PagesPrefetched - before.PagesPrefetched;
    }

    private bool IsThere(nint at, int page) => _memory.IsMapped(at + (nint)((long)page * Page));

    private void Touch(nint at, int page) => Assert.True(TryTouch(at, page, steps: 1000), $"page {page} doesn't come");

    /// <summary>As a thread does: faults until the page is there.</summary>
    private bool TryTouch(nint at, int page, int steps)
    {
        nint address = at + (nint)((long)page * Page);
        for (int i = 0; i < steps && !_memory.IsMapped(address); i++)
        {
            _engine.OnFault(address, false, _memory.NowNs);
            Step();
        }

        return _memory.IsMapped(address);
    }

    // As its thread does, the engine goes on while it has work.
    private void Step()
    {
        _memory.NowNs += StepNs;
        while (_engine.Step(_memory.NowNs)) { }
    }
}
