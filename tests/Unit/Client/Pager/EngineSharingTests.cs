using Rum.Core;
using Rum.Pager.Common;
using Rum.Pager.Paging;
using Rum.Pager.Session;

namespace Rum.Unit.Tests.Pager;

/// <summary>How lanes and the cache are divided among pager engines, and when there are more of them.</summary>
public sealed class EngineSharingTests
{
    private const int Cache = 1 << 16;

    [Fact]
    public void A_stripe_has_one_lane_and_the_largest_segment_has_few_stripes()
    {
        int stripes = 0;
        for (long page = 0; page < Layout.MaxSegmentSize >> Layout.PageShift; page = LaneSet.StripeEnd(page), stripes++)
        {
            Assert.Equal(0, page % Layout.PagesPerExtent);
            Assert.Equal(LaneSet.LaneOf(0x7000, page, 5), LaneSet.LaneOf(0x7000, LaneSet.StripeEnd(page) - 1, 5));
            Assert.NotEqual(LaneSet.LaneOf(0x7000, page, 5), LaneSet.LaneOf(0x7000, LaneSet.StripeEnd(page), 5));
        }

        Assert.Equal(5120, stripes);
    }

    [Theory]
    [InlineData(2, 1.0, 4, 0b1010)]
    [InlineData(1, 1.0, 4, 0)]
    [InlineData(2, 0.3, 4, 0)]
    [InlineData(2, 1.0, 2, 0)]
    public void Only_an_engine_with_a_backlog_of_several_threads_asks_for_another(
        int threads,
        double busy,
        int pagesEach,
        uint offer
    )
    {
        var load = new EngineLoad(LaneSet.All(4), static address => (int)(address % 4));
        const long FaultNs = 10_000;
        for (long n = 1; n * FaultNs <= EngineLoad.Windows * EngineLoad.WindowNs; n++)
        {
            Assert.Equal(0u, load.TakeOffer());
            load.Faulted((int)(n % threads), (nint)n);
            load.Worked((n * FaultNs) - (long)(busy * FaultNs), n * FaultNs, isBatch: true, n * pagesEach);
        }

        Assert.Equal(offer, load.TakeOffer());
    }

    [Fact]
    public void Lanes_are_halved_by_their_faults_and_not_at_all_if_one_has_nearly_all()
    {
        Assert.Equal(0b0100u, EngineLoad.Halve(LaneSet.All(4), [300, 300, 1000, 300]));
        Assert.Equal(0u, EngineLoad.Halve(LaneSet.All(4), [30, 30, 1000, 30]));
        Assert.Equal(0u, EngineLoad.Halve(new LaneSet(4, 0b0100), [0, 0, 1000, 0]));
    }

    [Fact]
    public void Unused_pages_go_to_the_engine_that_has_run_out_of_them()
    {
        int[] moves = new int[3];
        new CacheShares(512).Plan(
            [new(60_000, 30_000, 0, 0, false), new(2768, 0, 100, 0, false), new(2768, 0, 0, 0, false)],
            moves
        );
        Assert.Equal([-20_000, 10_000, 0], moves);
    }

    [Fact]
    public void An_engine_that_cannot_evict_gets_capacity_for_as_long_as_it_lacks_some()
    {
        var planner = new CacheShares(512);
        int[] moves = new int[2];
        for (int round = 0; round < 3; round++)
            planner.Plan([new(4000, 0, round, 7, true), new(Cache - 4000, 0, 0, 0, false)], moves);
        Assert.Equal([4000, -(Cache - 4000) / 4], moves);
    }

    [Fact]
    public void Shares_settle_in_proportion_to_demand_and_the_balancer_rests_without_any()
    {
        var planner = new CacheShares(512);
        (int first, long demand) = (Cache / 2, 0);
        int[] moves = new int[2];
        for (int round = 0; round < 2000; round++)
        {
            demand += 500;
            Assert.True(
                planner.Plan([new(first, 0, 3 * demand, 0, false), new(Cache - first, 0, demand, 0, false)], moves)
            );
            int moved = Math.Max(Math.Min(moves[0], -moves[1]), 0) - Math.Max(Math.Min(moves[1], -moves[0]), 0);
            first += moved;
            planner.Moved(0, moved);
            planner.Moved(1, -moved);
        }

        Assert.InRange(first, Cache * 0.74, Cache * 0.76);
        Assert.False(
            planner.Plan([new(first, 0, 3 * demand, 0, false), new(Cache - first, 0, demand, 0, false)], moves)
        );
    }

    [Theory]
    [InlineData("", 2, 1)]
    [InlineData("", 64, 4)]
    [InlineData("RUM_CACHE=1G", 8, 4)]
    [InlineData("RUM_CACHE=1G", 64, 8)]
    [InlineData("RUM_CACHE=1G RUM_FAULT=inline", 64, 1)]
    [InlineData("RUM_PAGERS=16", 2, 16)]
    public void The_most_engines_follow_from_cpus_and_cache(string variables, int cpus, int engines) =>
        Assert.Equal(engines, PagerCount.Choose(Settings(variables), cpus));

    [Theory]
    [InlineData("RUM_PAGERS=17", "expected auto, or 1 to 16")]
    [InlineData("RUM_PAGERS=0", "expected auto, or 1 to 16")]
    [InlineData("RUM_PAGERS=4 RUM_CACHE=9M", "allows at most 2; lower it, or set RUM_CACHE to 16")]
    [InlineData("RUM_PAGERS=2 RUM_FAULT=inline", "with RUM_FAULT=inline a program has one pager")]
    [InlineData("RUM_PAGERS=2 RUM_TRANSPORT=dpdk", "with a DPDK port of its own a program has one pager")]
    [InlineData("RUM_WORKERS=9", "expected auto, or 0 to 8")]
    public void Too_many_engines_are_refused_with_what_is_possible(string variables, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<CallException>(() => PagerCount.Choose(Settings(variables), 64)).Message
        );

    [Fact]
    public void More_engines_than_cpus_give_a_warning()
    {
        Assert.Null(PagerCount.Warning(Settings("RUM_PAGERS=2"), 2));
        Assert.Contains("only 2 CPUs", PagerCount.Warning(Settings("RUM_PAGERS=3"), 2));
    }

    [Theory]
    [InlineData("", 2, 0), InlineData("", 8, 3), InlineData("", 64, 8), InlineData("RUM_WORKERS=4", 2, 4)]
    [InlineData("RUM_PAGERS=1", 8, 3), InlineData("RUM_PAGERS=2", 8, 0), InlineData("RUM_FAULT=inline", 8, 0)]
    [InlineData("RUM_TRANSPORT=dpdk", 8, 3)]
    public void The_most_workers_follow_from_cpus_and_settings(string variables, int cpus, int workers) =>
        Assert.Equal(workers, PagerCount.Workers(Settings(variables), cpus).Most);

    [Fact]
    public void Workers_that_cannot_serve_give_a_warning() =>
        Assert.EndsWith(
            "with RUM_FAULT=inline a program has no workers",
            PagerCount.Warning(Settings("RUM_WORKERS=1 RUM_FAULT=inline"), 2)
        );

    private static ClientSettings Settings(string variables) =>
        ClientSettings.Read(name =>
            variables
                .Split(' ')
                .FirstOrDefault(one => one.StartsWith(name + "=", StringComparison.Ordinal))
                ?.Split('=')[1]
        );
}
