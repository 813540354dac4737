using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>The parts that the pager's engine steps, each by itself.</summary>
public sealed class EnginePartsTests : IDisposable
{
    private const int CachePages = 1024;

    private readonly PlainMemory _memory = new(CachePages);
    private readonly FetchTable _fetches = new();
    private readonly Region _region;

    public EnginePartsTests()
    {
        var segment = new SegmentHandle(new SegmentId(1), 1, default, default);
        _region = new Region(
            _memory,
            0,
            0,
            new RegionOptions(segment, Layout.ExtentSize, Layout.ExtentSize, ReadOnly: false, Fresh: true),
            LaneSet.Single
        );
    }

    [Fact]
    public void A_late_answer_is_not_taken_for_that_of_the_next_use_of_its_fetch()
    {
        int fetch = _fetches.Take(_region, 5, 1);
        ulong cookie = _fetches.CookieOf(fetch);
        Assert.Same(_region, _fetches.Release(fetch));
        Assert.Equal(fetch, _fetches.Take(_region, 5, 1));
        Assert.NotEqual(cookie, _fetches.CookieOf(fetch));
    }

    [Fact]
    public void What_came_for_a_fetch_is_told_once()
    {
        int fetch = _fetches.Take(_region, 5, 1);
        _fetches.MarkChanged(fetch);
        _fetches.MarkChanged(fetch);
        Assert.True(_fetches.TryTakeChanged(out int touched) && touched == fetch);
        Assert.False(_fetches.TryTakeChanged(out _));
    }

    [Fact]
    public void A_silo_has_half_of_the_write_backs_at_most()
    {
        var writes = new WriteBackTable(4);
        int first = writes.Take(new WriteBack { Region = _region, Silo = 3 });
        writes.Take(new WriteBack { Region = _region, Silo = 3 });
        Assert.Equal((0, 2), (writes.LeftFor(3), writes.LeftFor(4)));
        writes.Release(first);
        Assert.Equal((1, 2), (writes.LeftFor(3), writes.LeftFor(4)));
        Assert.False(writes.IsIdle);
    }

    [Fact]
    public void A_run_has_a_window_after_three_steps_in_one_direction()
    {
        var streams = new StreamTable(32);
        int[] pages = [7, 8, 9, 10, 11];
        Assert.Equal([0, 0, 0, 8, 16], pages.Select(page => streams[streams.Of(_region, page)].Window));
        Assert.Equal(0, streams[streams.Of(_region, 10)].Window);
        Assert.Equal(0, new StreamTable(7).Window);
    }

    [Fact]
    public void Windows_and_trials_have_a_small_part_of_the_cache_each()
    {
        var ahead = new AheadList(_fetches, CachePages);
        int window = _fetches.Take(_region, 0, 64),
            trial = _fetches.Take(_region, 64, 32);
        _fetches[trial].Trial = 1;
        ahead.Add(window);
        ahead.Add(trial);
        Assert.False(ahead.HasRoom(1, asked: false) || ahead.HasRoomForTrial(1));
        Assert.True(ahead.HasRoom(1, asked: true));
        Assert.True(ahead.IsStale(_fetches[window], CachePages / 8) && !ahead.IsStale(_fetches[trial], CachePages));
        ahead.Remove(window);
        Assert.Equal(trial, ahead.Oldest);
        ahead.EndTrial(ref _fetches[trial]);
        Assert.True(ahead.HasRoomForTrial(32) && ahead.HasRoom(32, asked: false) && !ahead.HasRoom(33, asked: false));
    }

    [Fact]
    public void Pages_are_neither_made_nor_lost_by_slots()
    {
        using var channel = new Rum.Pager.Floor.FloorChannel(new Rum.Pager.Floor.FloorStore(Layout.ExtentSize));
        var cache = new CacheMemory(_memory, channel, CachePages, CachePages, kept: 0, unbackRun: 8);
        int slot = cache.Take(3, out int got);
        Assert.Equal((3, CachePages - 3, CachePages), (got, cache.Unbacked, cache.Pages));
        for (int i = 0; i < got; i++)
            cache.Give(slot + i);
        Assert.True(cache.TryTakeUnbacked(CachePages));
        Assert.Equal((0, 0), (cache.Room, cache.Pages));
        Assert.False(cache.TryTakeUnbacked(1));
        cache.GiveUnbacked(CachePages);
        Assert.True(cache.IsIdle);
    }

    [Fact]
    public void Only_a_page_that_is_touched_soon_after_its_eviction_gains_heat()
    {
        var history = new RefaultHistory(cachePages: 16);
        // Over the end of the ticks, too.
        for (int turn = 0; turn < 2000; turn++)
        {
            ushort page = history.Evicted(heat: 2);
            for (int others = 0; others < 8; others++, history.Evicted(0))
                Assert.Equal((3, 2), (HeatOf(page, Arrival.Demanded), HeatOf(page, Arrival.Guessed)));
            Assert.Equal((1, 1), (HeatOf(page, Arrival.Demanded), HeatOf(page, Arrival.Guessed)));
            Assert.Equal(0, HeatOf(0, Arrival.Demanded));
        }

        int HeatOf(ushort evicted, Arrival arrival) => history.Arrived(page: 0, evicted, arrival);
    }

    [Fact]
    public void Polls_in_vain_become_rare_and_one_that_pays_brings_them_back()
    {
        var polling = new FaultPolling();
        Assert.InRange(Polls(polling.Missed), 10, 25);
        Assert.InRange(Polls(polling.Caught), 8900, 10_000);

        int Polls(Action outcome)
        {
            int polls = 0;
            for (int wait = 0; wait < 10_000; wait++)
            {
                if (!polling.IsDue())
                    continue;
                polls++;
                outcome();
            }

            return polls;
        }
    }

    public void Dispose() => _memory.Dispose();
}
