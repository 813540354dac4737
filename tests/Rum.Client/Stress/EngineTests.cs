using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;
using Rum.Pager.Paging;

namespace Rum.Stress.Tests;

/// <summary>The promises of a pager that has several engines.</summary>
public sealed unsafe class EngineTests
{
    private const int Page = Layout.PageSize,
        Engines = 4,
        CachePages = 4096;
    private const long Extent = Layout.ExtentSize;

    public static TheoryDataRow[] Modes => [new(PagerMode.Move), new(PagerMode.Copy)];

    [Theory]
    [MemberData(nameof(Modes))]
    internal void A_working_set_in_one_engine_gets_most_of_the_cache(PagerMode mode)
    {
        using PagerFixture rum = Start(mode);
        nint at = rum.Map(Engines * Extent);
        for (int extent = 0; extent < Engines; extent++)
        {
            nint start = at + (nint)(extent * Extent);
            Until(() =>
            {
                long faults = rum.Pager.Statistics.Faults;
                Touch(start, CachePages * 3 / 4);
                Assert.Equal(RumError.None, rum.Pager.Flush(start, Page));
                return rum.Pager.Statistics.Faults == faults;
            });
            Assert.InRange(ResidentPages(at, Engines * Extent), CachePages * 3 / 4, CachePages);
        }
    }

    [Theory]
    [MemberData(nameof(Modes))]
    internal void All_engines_have_one_pin_budget_which_any_of_them_can_use(PagerMode mode)
    {
        using PagerFixture rum = Start(mode);
        nint at = rum.Map(Engines * Extent);
        const int Most = CachePages * 7 / 8;
        for (int extent = 0; extent < Engines; extent++)
        {
            nint start = at + (nint)(extent * Extent);
            Assert.Equal(RumError.None, rum.Pager.Pin(start, Most * Page));
            Assert.Equal(Most, ResidentPages(start, Most * Page));
            nint other = at + (nint)((extent + 1) % Engines * Extent);
            Assert.Equal(RumError.PinBudgetExceeded, rum.Pager.Pin(other, Page));
            Touch(other, 2 * CachePages);
            Assert.Equal(Most, ResidentPages(start, Most * Page));
            Assert.Equal(RumError.None, rum.Pager.Unpin(start, Most * Page));
        }
    }

    [Fact]
    public void Idle_engines_give_up_what_they_fetched_ahead_for_a_pin()
    {
        using PagerFixture rum = Start(PagerMode.Auto);
        nint at = rum.Map(Engines * Extent, fresh: false);
        Until(() =>
        {
            for (long scan = 0; scan < Engines * Extent; scan += Extent / 4)
            for (int page = 0; page < 100; page++)
                Native.Load(at + (nint)scan + (page * Page));
            return rum.Pager.Engines.Engines.All(static engine => engine.Engine.Share.Usage.Share > CachePages / 8);
        });
        Task<RumError> pin = Task.Run(() => rum.Pager.Pin(at + (nint)(Extent / 2), CachePages * 7 / 8 * Page));
        Until(() => pin.IsCompleted);
        Assert.Equal(CachePages * 7 / 8 * Page, rum.Pager.Statistics.PinnedBytes);
    }

    [Fact]
    public void More_pins_than_an_engine_has_command_slots_get_their_capacity()
    {
        const int Threads = 100,
            Each = 32 * Page;
        using PagerFixture rum = Start(PagerMode.Auto);
        nint at = rum.Map(Engines * Extent, fresh: false);
        int lane = rum.Pager.Engines.First.Engine.Regions.FindFromOutside(at)!.Shared.LaneOf(0);
        nint start = at + (lane == 0 ? (nint)Extent : 0);
        rum.Channels.ForEach(static channel => channel.Stalled = true);
        var results = new RumError[Threads];
        Thread[] threads =
        [
            .. Enumerable
                .Range(0, Threads)
                .Select(i => new Thread(() => results[i] = rum.Pager.Pin(start + (i * Each), Each))),
        ];
        Array.ForEach(threads, static thread => thread.Start());
        Until(() => rum.Pager.Statistics.PinnedBytes >= 64 * Each);
        rum.Channels.ForEach(static channel => channel.Stalled = false);
        Assert.All(threads, static thread => Assert.True(thread.Join(PagerFixture.PatienceMs)));
        Assert.All(results, static result => Assert.Equal(RumError.None, result));
    }

    [Fact]
    public void A_pin_or_unpin_across_engines_that_fails_changes_nothing()
    {
        using PagerFixture rum = Start(PagerMode.Auto);
        nint border = rum.Map(2 * Extent) + (nint)Extent;
        Assert.Equal(
            RumError.PinBudgetExceeded,
            rum.Pager.Pin(border - (8 * Page), 8 * Page + ((CachePages * 7 / 8 - 8) * Page) + 1)
        );
        Assert.Equal(0, rum.Pager.Statistics.PinnedBytes);
        Assert.Equal(RumError.None, rum.Pager.Pin(border - (8 * Page), 8 * Page));
        Assert.Equal(RumError.InvalidArgument, rum.Pager.Unpin(border - (8 * Page), 16 * Page));
        Assert.Equal(8 * Page, rum.Pager.Statistics.PinnedBytes);
    }

    [Fact]
    public void Pages_stay_mapped_dirty_and_pinned_when_a_new_engine_takes_them()
    {
        using PagerFixture rum = Start(PagerMode.Auto, atStart: 1);
        SegmentHandle segment = rum.Segment(Engines * Extent);
        nint at = rum.Map(Engines * Extent, segment: segment);
        for (int extent = 0; extent < Engines; extent++)
        {
            Touch(at + (nint)(extent * Extent), 100);
            Assert.Equal(RumError.None, rum.Pager.Pin(at + (nint)(extent * Extent), Page));
        }

        Until(() => rum.Pager.Engines.TrySplit(rum.Pager.Engines.First, 0b1010));
        Assert.Equal(2, rum.Pager.Statistics.Engines);
        Assert.Equal(0, rum.Pager.Statistics.Evictions + rum.Pager.Statistics.WriteBacks);
        Assert.Equal(RumError.None, rum.Pager.FlushAndDrop(0, 0));
        Assert.Equal(Engines, ResidentPages(at, Engines * Extent));
        for (int extent = 0; extent < Engines; extent++)
        {
            Assert.Equal(100UL, *(ulong*)rum.Store.Read(segment.Segment, (extent * Layout.PagesPerExtent) + 99));
            Assert.Equal(RumError.None, rum.Pager.Unpin(at + (nint)(extent * Extent), Page));
        }
    }

    [Fact]
    public void Memory_from_before_and_after_the_second_engine_is_served_by_both()
    {
        using PagerFixture rum = Start(PagerMode.Auto, atStart: 1);
        nint at = rum.Map(Engines * Extent, reserved: 2 * Engines * Extent);
        Until(() => rum.Pager.Engines.TrySplit(rum.Pager.Engines.First, 0b1010));
        Assert.Equal(RumError.None, rum.Pager.Resize(at, 2 * Engines * Extent));
        for (int extent = 0; extent < 2 * Engines; extent++)
            Touch(at + (nint)(extent * Extent), 1);
        Assert.Equal(RumError.None, rum.Pager.FlushAndDrop(0, 0));
        Assert.All(rum.Pager.Engines.Engines, static engine => Assert.Equal(Engines, engine.Measure(null).Evictions));
        for (int extent = 0; extent < 2 * Engines; extent++)
            Assert.Equal(1UL, Native.Load(at + (nint)(extent * Extent)));
    }

    [Fact]
    public void An_engine_that_fails_to_start_leaves_all_memory_to_the_first()
    {
        using PagerFixture rum = Start(PagerMode.Auto, atStart: 1);
        rum.RefusesChannels = true;
        nint at = rum.Map(Engines * Extent);
        for (int extent = 0; extent < Engines; extent++)
            Touch(at + (nint)(extent * Extent), 1);
        Assert.Throws<IOException>(() => rum.Pager.Engines.TrySplit(rum.Pager.Engines.First, 0b1010));
        Assert.Equal(RumError.None, rum.Pager.FlushAndDrop(0, 0));
        Assert.Equal(Engines, Assert.Single(rum.Pager.Engines.Engines).Measure(null).Evictions);
        for (int extent = 0; extent < Engines; extent++)
            Assert.Equal(1UL, Native.Load(at + (nint)(extent * Extent)));
    }

    [Fact]
    public void No_engine_starts_while_a_silo_holds_a_request_up()
    {
        using PagerFixture rum = Start(PagerMode.Auto, atStart: 1);
        nint at = rum.Map(Engines * Extent, fresh: false);
        rum.Channel.Stalled = true;
        var reader = new Thread(() => Native.Load(at));
        reader.Start();
        Until(() => rum.Pager.Statistics.FaultsWaiting == 1);
        Assert.False(rum.Pager.Engines.TrySplit(rum.Pager.Engines.First, 0b1010));
        rum.Channel.Stalled = false;
        Assert.True(reader.Join(PagerFixture.PatienceMs));
        Until(() => rum.Pager.Engines.TrySplit(rum.Pager.Engines.First, 0b1010));
        Touch(at + (nint)Extent - (4 * Page), 8);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_fence_that_one_engine_meets_unmaps_the_whole_region(bool inFlush)
    {
        using PagerFixture rum = Start(PagerMode.Auto);
        nint at = rum.Map(Engines * Extent);
        for (int extent = 0; extent < Engines; extent++)
            Touch(at + (nint)(extent * Extent), 1);
        Assert.Equal(RumError.None, rum.Pager.Flush(0, 0));
        Native.Store(at, 7);
        rum.Channels.ForEach(static channel => channel.Refuse = PageStatus.Fenced);
        if (inFlush)
        {
            Assert.Equal(RumError.Fenced, rum.Pager.Flush(at, Page));
        }
        else
        {
            // Reads of new memory evict the dirty page, and need no write themselves.
            nint other = rum.Map(Engines * Extent);
            Until(() =>
            {
                for (long offset = 0; offset < Engines * Extent; offset += 8 * Page)
                    Native.Load(other + (nint)offset);
                return rum.Pager.Engines.Engines.All(static engine => engine.Engine.Regions.Open.Length == 1);
            });
            // An engine answers a command only when it has finished closing.
            Assert.Equal(RumError.None, rum.Pager.Flush(other, Engines * Extent));
        }

        Assert.Equal(0, ResidentPages(at, Engines * Extent));
        Assert.Equal(RumError.BadPointer, rum.Pager.Pin(at + (nint)Extent, Page));
        Assert.Equal(RumError.BadPointer, rum.Pager.TryPin(at + (nint)Extent, Page));
    }

    [Fact]
    public void A_region_shrinks_grows_and_is_written_back_in_all_engines()
    {
        using PagerFixture rum = Start(PagerMode.Auto);
        SegmentHandle segment = rum.Segment(Engines * Extent);
        nint at = rum.Map(Page, segment: segment, reserved: Engines * Extent);
        for (ulong round = 1; round <= 2; round++)
        {
            Assert.Equal(RumError.None, rum.Pager.Resize(at, Page));
            Assert.Equal(RumError.None, rum.Pager.Resize(at, Engines * Extent));
            for (int extent = 0; extent < Engines; extent++)
            {
                nint page = at + (nint)(extent * Extent) + Page;
                Assert.Equal(0UL, Native.Load(page));
                Native.Store(page, round);
            }

            if (round == 1)
                Assert.Equal(RumError.None, rum.Pager.Flush(at, Engines * Extent));
        }

        Assert.Equal(RumError.None, rum.Pager.Unmap(at, writeBack: true));
        for (int extent = 0; extent < Engines; extent++)
            Assert.Equal(2UL, *(ulong*)rum.Store.Read(segment.Segment, (extent * Layout.PagesPerExtent) + 1));
    }

    [Fact]
    public void The_end_of_the_session_reaches_all_engines()
    {
        using PagerFixture rum = Start(PagerMode.Auto);
        nint at = rum.Map(Engines * Extent);
        for (int extent = 0; extent < Engines; extent++)
            Touch(at + (nint)(extent * Extent), 1);
        rum.Pager.Revoke(RumError.SessionExpired);
        Assert.Equal(0, ResidentPages(at, Engines * Extent));
        Assert.Equal(RumError.SessionExpired, rum.Pager.Flush(0, 0));
        Assert.Equal(RumError.SessionExpired, rum.Pager.Pin(at + (nint)Extent, Page));
    }

    private static PagerFixture Start(PagerMode mode, int atStart = Engines) =>
        new(mode, CachePages * Page, options: new PagerOptions { EnginesMax = Engines, EnginesAtStart = atStart });

    private static void Touch(nint start, int pages)
    {
        for (int page = 0; page < pages; page++)
            Native.Store(start + (page * Page), (ulong)page + 1);
    }

    private static void Until(Func<bool> done) => Assert.True(SpinWait.SpinUntil(done, PagerFixture.PatienceMs));

    // As the kernel counts them.
    private static int ResidentPages(nint start, long bytes)
    {
        byte[] pages = new byte[bytes / Page];
        fixed (byte* first = pages)
            Assert.Equal(0, Native.Mincore(start, (nuint)bytes, first));
        return pages.Count(static page => (page & 1) != 0);
    }
}
