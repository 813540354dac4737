using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>How pages leave a region.</summary>
public sealed class EvictionTests
{
    [Theory, InlineData(true, false), InlineData(false, false), InlineData(true, true)]
    public void A_clean_page_goes_without_a_write(bool moves, bool readOnly)
    {
        using var pager = new ScriptedPager(moves, readOnly);
        pager.Load(3);
        PushOut(pager);
        Assert.False(pager.IsMapped(3));
        Assert.Empty(pager.Channel.Writes);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_changed_page_comes_from_its_frame_until_its_silo_has_it_and_has_one_write_at_a_time(bool moves)
    {
        using var pager = new ScriptedPager(moves);
        pager.Load(3);
        pager.FirstOf(3) = 7;
        PushOut(pager);
        pager.Touch(3);
        Assert.Equal(7, pager.FirstOf(3)++);
        PushOut(pager);
        Assert.Equal([(3, 7)], pager.Channel.Writes);
        pager.Acknowledge(write: 0);
        PushOut(pager);
        Assert.Equal([(3, 7), (3, 8)], pager.Channel.Writes);
    }

    [Fact]
    public void A_page_that_the_program_gave_to_the_kernel_becomes_zeros_at_its_silo()
    {
        using var pager = new ScriptedPager();
        pager.Load(3);
        pager.Memory.Drop(pager.AddressOf(3), 1);
        PushOut(pager);
        Assert.Equal([(3, null)], pager.Channel.Writes);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Clean_pages_go_before_changed_ones_whose_silo_takes_no_more(bool moves)
    {
        const int Changed = ScriptedPager.CachePages - 4;
        using var pager = new ScriptedPager(moves);
        for (int page = 0; page < Changed; page++)
        {
            pager.Load(page);
            pager.FirstOf(page) = 255;
        }

        PushOut(pager);
        Assert.Equal(ScriptedPager.WritesPerSilo, pager.Channel.Writes.Count);
        Assert.Equal(
            Changed - ScriptedPager.WritesPerSilo,
            Enumerable.Range(0, Changed).Count(page => pager.IsMapped(page))
        );
    }

    [Fact]
    public void A_fault_is_given_up_when_the_cache_is_full_of_pages_of_lost_shards()
    {
        using var pager = new ScriptedPager();
        int page = 0;
        for (; pager.TryLoad(page); page++)
            pager.FirstOf(page) = 255;
        pager.Acknowledge(write: 0, PageStatus.Lost);
        Assert.Empty(pager.GivenUp);
        pager.Run(ScriptedPager.FaultTimeoutNs / 2);
        Assert.True(Assert.Single(pager.GivenUp).NoRoom);
        Assert.Equal([pager.AddressOf(page)], pager.Memory.Poisoned);
    }

    [Fact]
    public void A_held_page_stays_while_its_neighbors_go()
    {
        using var pager = new ScriptedPager();
        for (int page = 0; page < 8; page++)
            pager.Load(page);
        Assert.Equal(RumError.None, pager.Engine.TryPin(pager.AddressOf(3), 1));
        PushOut(pager);
        Assert.Equal([3], Enumerable.Range(0, 8).Where(page => pager.IsMapped(page)));
        pager.Engine.EndTryPin(pager.AddressOf(3), 1);
        PushOut(pager);
        Assert.False(pager.IsMapped(3));
        Assert.Equal(RumError.Pending, pager.Engine.TryPin(pager.AddressOf(3), 1));
    }

    // Reads many pages that were never read before.
    private static void PushOut(ScriptedPager pager)
    {
        for (int i = 0; i < 8 * ScriptedPager.CachePages; i++)
            pager.Load(1000 + pager.Channel.Reads.Count);
    }
}
