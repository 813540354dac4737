namespace Rum.Unit.Tests.Pager;

// Programs that go round in more than their cache.
public sealed partial class PagerEngineTests
{
    private const int LoopCache = 2048;

    /// <summary>Whoever evicts the oldest page, or the least recently used, fetches all of them in each lap.</summary>
    [Theory]
    [InlineData(false, 1.25, 0.4)]
    [InlineData(false, 2, 0.7)]
    [InlineData(true, 1.25, 0.4)]
    [InlineData(true, 2, 0.7)]
    public void A_part_of_a_loop_stays_in_the_cache(bool shuffled, double caches, double fetchedMost)
    {
        int[] loop = [.. Enumerable.Range(0, (int)(caches * LoopCache))];
        if (shuffled)
            new Random(1).Shuffle(loop);
        nint at = StartFilled(LoopCache, loop.Length);
        FetchedFor(at, loop, laps: 8);
        Assert.InRange(FetchedFor(at, loop, laps: 16) / (16.0 * loop.Length), 1 - (1 / caches), fetchedMost);
    }

    public static MatrixTheoryData<int, double> Changes => new([8, 11, 16], [0.25, 0.8]);

    [Theory, MemberData(nameof(Changes))]
    public void What_stayed_of_a_loop_gives_way_to_the_next_work(int laps, double caches)
    {
        nint at = StartFilled(LoopCache, 3 * LoopCache);
        FetchedFor(at, [.. Enumerable.Range(0, 2 * LoopCache)], laps);
        int[] work = [.. Enumerable.Range(2 * LoopCache, (int)(caches * LoopCache))];
        new Random(1).Shuffle(work);
        Assert.InRange(FetchedFor(at, work, laps: 32), 0, 6 * LoopCache);
        Assert.Equal(0, FetchedFor(at, work, laps: 1));
    }

    [Fact]
    public void A_loop_that_uses_each_page_again_after_a_while_needs_what_it_used_last()
    {
        const int Pages = 2 * LoopCache;
        nint at = StartFilled(LoopCache, Pages);
        int[] loop =
        [
            .. from page in Enumerable.Range(0, Pages)
            from back in Enumerable.Range(0, 4)
            select (page + Pages - (back * LoopCache / 5)) % Pages,
        ];
        Assert.InRange(FetchedFor(at, loop, laps: 16) / (16.0 * Pages), 0.5, 1.5);
    }

    [Fact]
    public void Blocks_whose_probes_keep_faulting_are_probed_less_often()
    {
        const int Hot = LoopCache * 3 / 4,
            Pages = 24 * LoopCache;
        nint at = Start(LoopCache, Pages);
        var random = new Random(1);
        int misses = 0;
        for (int page = 0; page < Pages; page++)
        {
            Store(at, page);
            TouchAll(at, Enumerable.Range(0, 24).Select(_ => random.Next(Math.Min(page + 1, Hot))), out long faults);
            misses += page < Pages / 2 ? 0 : (int)faults;
        }
        // With a probe at every second turn, there are about 4,600.
        Assert.InRange(misses, 1, 3800);
    }

    [Fact]
    public void A_successor_comes_with_its_block()
    {
        const int Blocks = 2 * LoopCache;
        nint at = StartFilled(LoopCache, 2 * Blocks);
        _engine.BlockAt = address => (address - ((address - at) % (2 * Page)), 2 * Page);
        int[] order = [.. Enumerable.Range(0, Blocks)];
        new Random(1).Shuffle(order);
        long faults = 0;
        for (int lap = 0; lap < 8; lap++)
            TouchAll(at, order.SelectMany(static block => new[] { (2 * block) + 1, 2 * block }), out faults);
        Assert.InRange(faults, 1, Blocks / 2);
    }

    private long FetchedFor(nint at, int[] pages, int laps)
    {
        long before = _engine.Statistics(0).PagesFetched;
        for (int lap = 0; lap < laps; lap++)
            TouchAll(at, pages, out _);
        return _engine.Statistics(0).PagesFetched - before;
    }
}
