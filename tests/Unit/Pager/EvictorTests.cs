using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>How pages leave; which ones, <see cref="EvictionOrderTests"/> has.</summary>
public sealed class EvictorTests
{
    [Theory, InlineData(true, false), InlineData(false, false), InlineData(true, true)]
    public void A_clean_page_goes_without_a_write(bool moves, bool readOnly)
    {
        using var parts = new PagingParts(moves, readOnly);
        parts.Map([3, 9]);
        Assert.Equal(1, parts.Evictor.EvictSome(1));
        Assert.True(parts.Region.IsFetchable(3) && !parts.IsMapped(3) && parts.IsMapped(9));
        Assert.Empty(parts.Channel.Writes);
        Assert.Equal(PagingParts.CachePages - 1, parts.Cache.Room);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_changed_page_keeps_its_room_until_its_silo_has_it(bool moves)
    {
        using var parts = new PagingParts(moves);
        parts.Map([3]);
        parts.FirstOf(3) = 7;
        Assert.Equal(1, parts.Evictor.EvictSome(1));
        Assert.Equal([(3, 7)], parts.Channel.Writes);
        Assert.Equal((PageState.Evicting, 1), (parts.Region[3].State, parts.Evictor.UnderWay));
        Assert.Equal(PagingParts.CachePages - 1, parts.Cache.Room);
    }

    [Fact]
    public void A_page_that_the_program_gave_to_the_kernel_becomes_zeros_at_its_silo()
    {
        using var parts = new PagingParts();
        parts.Map([3]);
        parts.Residents[parts.Region[3].Index].Hash++;
        parts.Memory.Drop(parts.Region.AddressOf(3), 1);
        Assert.Equal(1, parts.Evictor.EvictSome(1));
        Assert.Equal([(3, null)], parts.Channel.Writes);
    }

    [Fact]
    public void Clean_pages_go_before_changed_ones_whose_silo_takes_no_more()
    {
        using var parts = new PagingParts();
        int[] changed = [0, 2, 4];
        parts.Map([.. changed, 6]);
        foreach (int page in changed)
            parts.FirstOf(page) = 1;
        while (parts.Evictor.EvictSome(1) > 0) { }
        Assert.Equal([0, 2], parts.Channel.Writes.Select(static write => write.Page));
        Assert.True(parts.FirstOf(4) == 1 && !parts.IsMapped(6));
    }

    [Fact]
    public void Runs_are_short_while_each_is_missed_before_the_next_has_gone()
    {
        var runs = new EvictionRuns(cachePages: 1024);
        Evict(missed: 0);
        Assert.Equal(1, runs.Length);
        Evict(missed: EvictionRuns.LengthMax);
        Assert.Equal(EvictionRuns.LengthMax, runs.Length);

        void Evict(int missed)
        {
            for (nint first = 1 << 20; first < 32 << 20; first += 1 << 20)
            {
                runs.Evicted(first, runs.Length);
                runs.Missed(first + (missed * Layout.PageSize));
            }
        }
    }

    [Fact]
    public void A_held_page_stays_and_is_looked_at_again_soon()
    {
        using var parts = new PagingParts();
        parts.Map([3]);
        parts.Region.Shared.Hold(3, 4);
        Assert.Equal(0, parts.Evictor.EvictSome(1));
        Assert.Equal(parts.Memory.NowNs + Evictor.HeldRetryNs, parts.Alarm.NextNs);
        parts.Region.Shared.EndHold(3, 4);
        Assert.Equal(1, parts.Evictor.EvictSome(1));
    }

    [Fact]
    public void Old_neighbours_go_along_but_not_past_one_that_is_held()
    {
        using var parts = new PagingParts(readOnly: true);
        parts.Map(Enumerable.Range(0, 32));
        parts.Region.Shared.Hold(1, 2);
        Assert.Equal(1, parts.Evictor.EvictSome(2));
        Assert.Equal(2, parts.Evictor.EvictSome(2));
        Assert.Equal([0, 2, 3], Enumerable.Range(0, 32).Where(page => !parts.IsMapped(page)));
    }

    [Fact]
    public void A_full_cache_gets_its_free_pages_back_and_no_more()
    {
        using var parts = new PagingParts();
        parts.Map(Enumerable.Range(0, PagingParts.CachePages).Select(static page => 2 * page));
        parts.Evictor.WantRoom();
        parts.Evictor.Replenish();
        Assert.Equal((parts.Evictor.FreeTarget, false), (parts.Cache.Room, parts.Evictor.RoomWanted));
    }

    [Fact]
    public void The_only_clean_page_is_found_however_hot_it_is()
    {
        using var parts = new PagingParts();
        int[] changed = [1, 2, 3];
        parts.Map([0], Arrival.Announced);
        parts.Map(changed, Arrival.Guessed);
        foreach (int page in changed)
            parts.FirstOf(page) = 1;
        Assert.True(parts.Evictor.EvictAnyClean(nowNs: 1) && !parts.IsMapped(0));
        Assert.False(parts.Evictor.EvictAnyClean(nowNs: 1));
    }
}
